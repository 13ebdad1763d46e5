using Microsoft.Extensions.Time.Testing;
using Waverless.Cli.Dev.Logs;
using Waverless.Cli.Terminals;

namespace Waverless.Cli.Dev;

public sealed class LiveLogTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly StringWriter _out = new();
    private readonly StringWriter _error = new();

    [Fact]
    public async Task A_failure_is_still_shown_during_a_flood_of_log_lines()
    {
        await using (var log = Open())
        {
            for (var call = 0; call < 1_000; call++)
            {
                log.Add(Entry(LogKind.Call, "shop/price", "GET 200", ms: 2));
                log.Add(Entry(LogKind.Information, "shop/price", $"call {call}"));
            }

            log.Add(Entry(LogKind.Failure, "shop/order", "no such item"));
            Assert.Empty(_out.ToString());
        }

        var lines = _out.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.EndsWith(
            "FAIL shop/order no such item",
            lines[0].TrimEnd(),
            StringComparison.Ordinal
        );
        Assert.Equal(LiveLog.LinesMax, lines.Length);
        // Identical calls are combined in one line. Lines that are not shown are counted.
        Assert.Contains("... and 902 more.", _error.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Repeated_calls_are_combined_into_one_line_with_a_count()
    {
        await using (var log = Open())
        {
            log.Add(Entry(LogKind.Call, "shop/price", "GET 200", ms: 1));
            log.Add(Entry(LogKind.Call, "shop/price", "GET 200", ms: 3));
        }

        var line = Assert.Single(
            _out.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries)
        );
        Assert.EndsWith("shop/price GET 200 x2 2 ms", line.TrimEnd(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_failure_is_printed_first_and_its_quoted_lines_are_not_repeated()
    {
        await using (var log = Open())
        {
            log.Add(Entry(LogKind.Warning, "shop", "    price = "));
            log.Add(Entry(LogKind.Warning, "shop", "SyntaxError: invalid syntax"));
            log.Add(Entry(LogKind.Warning, "shop", "something else"));
            using var held = log.Hold("shop");
            _time.Advance(TimeSpan.FromMilliseconds(500));
            Assert.Empty(_out.ToString());
            var failure = "It does not start.\n  price =\n  SyntaxError: invalid syntax";
            log.Add(Entry(LogKind.Failure, "shop", failure));
        }

        var lines = _out.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(4, lines.Length);
        Assert.Contains("FAIL shop It does not start.", lines[0], StringComparison.Ordinal);
        Assert.EndsWith(
            "SyntaxError: invalid syntax",
            lines[2].TrimEnd(),
            StringComparison.Ordinal
        );
        Assert.EndsWith("something else", lines[3].TrimEnd(), StringComparison.Ordinal);
    }

    private LiveLog Open()
    {
        var terminal = new Terminal
        {
            Out = _out,
            Error = _error,
            OpenInput = () => Stream.Null,
            OpenOutput = () => Stream.Null,
        };
        return new LiveLog(new CommandOutput(terminal, isJson: false), _time);
    }

    private LogEntry Entry(LogKind kind, string source, string text, double? ms = null) =>
        new(_time.GetUtcNow(), kind, source, text, ms);
}
