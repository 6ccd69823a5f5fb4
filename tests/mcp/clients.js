// Drives `p2pdi mcp` with the official clients: node clients.js COMMAND... It needs the library of `pigeons`, and the
// state directory of `stall_searches` (tests/integration/helpers/lib_mcp.sh).
'use strict';
const assert = require('node:assert/strict');
const { once } = require('node:events');
const path = require('node:path');

const [command, ...args] = process.argv.slice(2);
const timeout = 240000;

const sdk = {
    ...require('@modelcontextprotocol/sdk/client/index.js'),
    ...require('@modelcontextprotocol/sdk/client/stdio.js'),
    call: (client, params, options) => client.callTool(params, undefined, options),
};
const split = {
    ...require('@modelcontextprotocol/client'),
    ...require('@modelcontextprotocol/client/stdio'),
    call: (client, params, options) => client.callTool(params, options),
};
// The first package does not speak 2026-07-28.
const ways = [
    { name: 'sdk', api: sdk, revision: '2025-11-25', options: {} },
    { name: 'client', api: split, revision: '2025-11-25', options: {} },
    { name: 'client', api: split, revision: '2026-07-28', options: { versionNegotiation: { mode: 'auto' } } },
];

async function connect({ api, options, revision }, state) {
    const transport = new api.StdioClientTransport({
        command,
        args: [...args, '--state', path.resolve(state)],
        env: process.env,
    });
    const client = new api.Client({ name: 'test', version: '1' }, options);
    const errors = []; // a line that is no message, or the answer to a cancelled request
    let agreed;
    client.onerror = error => errors.push(error.message);
    transport.setProtocolVersion = version => (agreed = version);
    await client.connect(transport, { timeout });
    assert.equal(agreed, revision);

    const call = (name, values, signal) => api.call(client, { name, arguments: values }, { timeout, signal });
    return {
        client,
        call,
        async text(name, values) {
            const { content, isError } = await call(name, values);
            assert.equal(isError, false, content[0].text);
            return content[0].text;
        },
        // client.close() would send a signal after two seconds, and tells no exit code.
        async endInput() {
            const closed = once(transport._process, 'close');
            transport._process.stdin.end();
            assert.deepEqual(await closed, [0, null]);
            assert.deepEqual(errors, []);
        },
    };
}

function has(text, ...parts) {
    for (const part of parts) assert.ok(text.includes(part), `"${part}" is not in:\n${text}`);
}

async function list({ client }) {
    const { tools } = await client.listTools();
    assert.equal(client.getServerVersion().name, 'p2pdi');
    has(client.getInstructions(), 'OBSOLETE');
    assert.deepEqual(
        tools.map(tool => [tool.name, ...tool.inputSchema.required]),
        [['search', 'query'], ['read', 'rfc'], ['info', 'rfc'], ['requirements', 'rfc'], ['diff', 'rfc'], ['grammar', 'rfc']],
    );
    for (const tool of tools) {
        assert.equal(tool.annotations.readOnlyHint, true);
        has(tool.description, 'is read-only');
    }
}

async function eachTool({ text }) {
    const obsolete = ['# RFC 10: Pigeon Post', 'Proposed Standard, 2001. OBSOLETE', 'Current replacement: RFC 20'];
    const moved = ['## 10#2 Capsules\nIn force', 'RFC 20#3'];
    const corrected = '## 20#3 Capsules\nVerified errata in this section: 7 (technical)';
    // An assistant may send several calls at once.
    const [search, read, info, requirements] = await Promise.all([
        text('search', { query: 'how much may a capsule weigh' }),
        text('read', { rfc: 10, section: '2' }),
        text('info', { rfc: 10 }),
        text('requirements', { rfc: 10 }),
    ]);
    has(search, ...obsolete, ...moved, corrected, 'three grams');
    has(read, ...obsolete, ...moved, '   A sender MUST tie');
    has(info, ...obsolete, '1 Introduction', '2 Capsules -> 20#3');
    has(requirements, ...obsolete, ...moved, '- [ ] 10#2: The capsule SHOULD weigh less than three grams');
    has(await text('read', { rfc: 20, section: '3' }), corrected, '!! Erratum 7', 'right leg');
    has(await text('info', { rfc: 20 }), 'Obsoletes: RFC 10', '7 (technical, in 3)');
    assert.equal((await text('search', { query: 'capsule', limit: 1 })).match(/^# RFC/gm).length, 1);
}

// Each page says what it is of, and together they have each paragraph once and whole.
async function paging({ text }) {
    for (const tool of ['read', 'requirements']) {
        const routes = [];
        let pages = 0;
        for (let page; pages === 0 || page !== undefined; pages++) {
            const answer = await text(tool, { rfc: 20, section: '4', page });
            has(answer, 'Internet Standard', '## 20#4 Routes');
            assert.ok(answer.length < 12000);
            routes.push(...[...answer.matchAll(/route (\d+), .*\s+rivers/g)].map(match => Number(match[1])));
            const next = answer.match(/repeat the call with page=(\d+)/);
            page = next ? Number(next[1]) : undefined;
        }
        assert.ok(pages > 1);
        assert.deepEqual(routes, Array.from({ length: 300 }, (_, i) => i + 1));
    }
}

async function errors({ call }) {
    const { content, isError } = await call('read', { rfc: 20, section: '9' });
    assert.equal(isError, true);
    has(content[0].text, 'has no section 9');
    await assert.rejects(call('write', {}), { code: -32602 });
}

// That search never ends by itself, and calls run one after another.
async function cancelling({ client, call, text }) {
    const control = new AbortController();
    const search = call('search', { query: 'capsule' }, control.signal);
    await client.listTools();
    control.abort();
    await assert.rejects(search);
    has(await text('read', { rfc: 20, section: '2' }), 'They are dry.');
}

// Early editions of the first package hang up unless they get a revision that they know. package.json names each by its
// last one. They are only ES modules.
async function earlyClient(revision) {
    const load = file => import(path.join(process.env.NODE_PATH, `sdk-${revision}`, file));
    const folder = revision === '2024-11-05' ? 'dist/client' : 'dist/esm/client';
    const { Client } = await load(`${folder}/index.js`);
    const { StdioClientTransport } = await load(`${folder}/stdio.js`);
    const client = new Client({ name: 'test', version: '1' }, { capabilities: {} });
    await client.connect(new StdioClientTransport({ command, args: [...args, '--state', path.resolve('state')] }));
    assert.ok((await client.listTools()).tools.length > 0);
    const { content } = await client.callTool({ name: 'read', arguments: { rfc: 20, section: '2' } });
    has(content[0].text, 'They are dry.');
    await client.close();
}

async function main() {
    for (const revision of ['2024-11-05', '2025-03-26']) await earlyClient(revision);
    for (const way of ways) {
        console.log(way.name, way.revision);
        const server = await connect(way, 'state');
        for (const step of [list, eachTool, paging, errors]) await step(server);
        await server.endInput();
        const stalled = await connect(way, 'stalled');
        await cancelling(stalled);
        await stalled.endInput();
    }
}

main().catch(error => {
    console.error(error);
    process.exit(1);
});
