"""Numbers as an experiment's report prints them."""


def digits(value, unit=10**6):
    """Returns value / unit with three significant digits."""
    if value == 0:
        return "0"
    places = next(n for n in range(20) if value / unit * 10**n >= 99.95)
    zeros = next(10**n for n in range(20) if value / unit / 10**n < 999.5)
    return f"{int(value / unit * 10**places / zeros + 0.5) * zeros / 10**places:.{places}f}"


def scaled(value, small="kB", large="MB"):
    return f"{digits(value, 1000)} {small}" if value < 999500 else f"{digits(value)} {large}"
