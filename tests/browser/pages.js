// Uses the pages in headless Chromium, on a phone and on a desk. Usage: node pages.js CHROMIUM PEER RS
// The peer has the library of tests/integration/helpers/lib_web.sh.
'use strict';
const assert = require('assert');
const http = require('http');
const axe = require('axe-core');
const { chromium } = require('playwright-core');

const [executablePath, peer, rs] = process.argv.slice(2);

// Shows the peer under /team/rfcs/, as nginx would, and nothing else.
function startProxy() {
    const proxy = http.createServer((request, answer) => {
        if (!request.url.startsWith('/team/rfcs/'))
            return answer.writeHead(404).end();
        const path = request.url.slice('/team/rfcs'.length);
        http.get(`http://${peer}${path}`, { headers: request.headers }, from =>
            from.pipe(answer.writeHead(from.statusCode, from.headers)));
    });
    return new Promise(done => proxy.listen(0, '127.0.0.1', () => done(proxy)));
}

async function check(page) {
    const excess = await page.evaluate(() => document.documentElement.scrollWidth - innerWidth);
    assert(excess <= 0, `${page.url()} is ${excess} pixels wider than the window`);
    await page.evaluate(axe.source);
    const { violations } = await page.evaluate(() => axe.run({ resultTypes: ['violations'] }));
    const serious = violations.filter(v => v.impact === 'serious' || v.impact === 'critical');
    assert.deepStrictEqual(serious.map(v => `${page.url()}: ${v.id}: ${v.nodes[0].html}`), []);
}

async function arrives(page, end, heading) {
    await page.waitForURL(url => url.href.endsWith(end));
    await page.waitForFunction(text => [...document.querySelectorAll('h1, article h2')].some(h => {
        const { top, bottom, left } = h.getBoundingClientRect();
        return h.textContent.includes(text) && top >= 0 && bottom <= innerHeight &&
            h.contains(document.elementFromPoint(left + 5, top + 5));
    }), heading);
}

// The visitor opens the contents and closes them, and is still at the same place.
async function closesContents(page) {
    const before = await page.evaluate(() => scrollY);
    const link = await page.getByRole('link', { name: 'Contents' }).boundingBox();
    await page.mouse.click(link.x + 5, link.y + 5);
    await page.locator('article').waitFor({ state: 'hidden' }); // so the keyboard cannot reach its links
    await page.getByRole('link', { name: 'Close' }).click();
    await page.getByRole('navigation').waitFor({ state: 'hidden' });
    assert(before > 0);
    assert.strictEqual(await page.evaluate(() => scrollY), before);
}

function marksInContents(page, title) {
    return page.waitForFunction(wanted => [...document.querySelectorAll('.contents a')]
        .every(a => (getComputedStyle(a).boxShadow !== 'none') === (a.textContent === wanted)), title);
}

function isInSight(locator) {
    return locator.evaluate(e => {
        const { top, left, width, height } = e.getBoundingClientRect();
        return e.contains(document.elementFromPoint(left + width / 2, top + height / 2));
    });
}

async function search(page, words, name = 'Search the RFCs') {
    await page.getByRole('searchbox', { name }).fill(words);
    await page.keyboard.press('Enter');
}

async function visit(browser, root, width, colorScheme) {
    const page = await browser.newPage({ viewport: { width, height: 800 }, colorScheme });
    const faults = [];
    page.setDefaultTimeout(60000);
    page.on('console', message => message.type() === 'error' && faults.push(message.text()));
    page.on('dialog', dialog => faults.push('a script has run') && dialog.dismiss());

    await page.goto(root);
    await check(page);
    await search(page, 'pigeon messages');
    await arrives(page, 'search?q=pigeon+messages', 'Results');
    await check(page);
    await page.locator('a[href^="read/20?section=2&"]').click();
    await arrives(page, '#hit', 'Details');
    assert(await isInSight(page.locator('mark', { hasText: 'A pigeon carries two messages.' })), 'the sentence is marked');
    await check(page);
    await marksInContents(page, '2. Details');
    await page.locator('p:has(mark)').hover();
    await page.locator('p:has(mark) .here').press('Enter');
    await page.waitForURL(url => url.hash === '#section-2-1');
    await page.goto(`${root}read/20#section-2`);
    const scrolls = await page.locator('article > pre').last().evaluate(e => e.scrollWidth > e.clientWidth);
    assert(!scrolls, 'a drawing of 70 columns fits');

    await page.getByRole('link', { name: 'Section 2', exact: true }).click();
    await arrives(page, 'read/40#section-2', 'Kinds');
    await page.goBack();
    await arrives(page, 'read/20#section-2', 'Details');
    if (width < 500) {
        await closesContents(page);
        await page.getByRole('link', { name: 'Contents' }).click();
    }
    await page.getByRole('navigation').getByRole('link', { name: 'Introduction' }).click();
    await arrives(page, 'read/20#section-1', 'Introduction');
    if (width > 500 && await page.evaluate(() => CSS.supports('scroll-target-group', 'auto')))
        await marksInContents(page, '1. Introduction');

    await search(page, 'mesages', 'Search in this RFC');
    await arrives(page, 'search?in=20&q=mesages', 'Results in RFC 20');
    assert(await page.getByText('Searched for: messages').isVisible(), 'a correction is told');
    await page.getByRole('link', { name: 'Search all RFCs' }).click();
    await search(page, '10');
    await arrives(page, 'read/10', 'Pigeon Post');
    assert(await page.getByText('one letter').isVisible(), 'a verified erratum is shown');
    assert(!await page.getByText('two roofs').isVisible(), 'another one is folded');
    await check(page);
    await page.goto(`${root}read/10#section-2`);
    await arrives(page, 'read/10#section-2', 'Details');
    for (const words of ['RFC 10', 'Obsolete', 'Informational'])
        assert(await isInSight(page.locator('.standing').getByText(words, { exact: true })), `${words} stays in sight`);
    for (const url of [`${root}read/10-diff`, `${root}read/10-diff?section=2`, `${root}read/30`,
        `${root}list?from=1`, `${root}rfc/`, `http://${rs}/`]) {
        await page.goto(url);
        await check(page);
    }
    const isClipped = await page.locator('.wide').evaluate(e => {
        e.querySelectorAll('td')[1].textContent = 'a-rather-long-name.example.net';
        return e.scrollWidth > e.clientWidth;
    });
    assert.strictEqual(isClipped, width < 500, 'the table of peers scrolls only on a phone');
    await check(page);
    await search(page, 'millet');
    await arrives(page, `${peer}/search?q=millet`, 'Results');
    assert.deepStrictEqual(faults, []);
    await page.close();
}

async function main() {
    const proxy = await startProxy();
    // The browser can look up no name, so it reaches no other host.
    const browser = await chromium.launch({ executablePath, args: ['--disable-gpu', '--disable-quic',
        '--no-proxy-server', '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1'] });
    try {
        await visit(browser, `http://127.0.0.1:${proxy.address().port}/team/rfcs/`, 390, 'dark');
        await visit(browser, `http://${peer}/`, 1280, 'light');
    } finally {
        await browser.close();
        proxy.close();
    }
}

main().then(() => process.exit(0), error => {
    console.error(error);
    process.exit(1);
});
