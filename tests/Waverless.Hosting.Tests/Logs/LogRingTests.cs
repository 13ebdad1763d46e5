using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;

namespace Waverless.Hosting.Logs;

/// <summary>The last lines of the log are kept in memory, up to a limit.</summary>
[SuppressMessage("Performance", "CA1873", Justification = "The ring takes every line.")]
public sealed class LogRingTests : IDisposable
{
    private readonly LogRing _ring = new(TimeProvider.System);

    [Fact]
    public void A_full_ring_drops_its_oldest_lines()
    {
        Assert.Empty(_ring.After(0));
        var log = _ring.CreateLogger("Waverless.X");
        for (var i = 1; i <= LogRing.LinesMax + 5; i++)
        {
            log.LogInformation("{Line}", i);
        }

        var all = _ring.After(0);
        Assert.Equal(LogRing.LinesMax, all.Count);
        Assert.Equal("6", all[0].Text);
        Assert.Equal($"{LogRing.LinesMax + 5}", Assert.Single(_ring.After(_ring.Last - 1)).Text);
        Assert.Empty(_ring.After(_ring.Last));
    }

    [Fact]
    public void A_position_from_before_a_restart_returns_all_lines()
    {
        _ring.CreateLogger("Waverless.X").LogInformation("first");
        Assert.Equal("first", Assert.Single(_ring.After(5_000)).Text);
        Assert.Equal("first", Assert.Single(_ring.After(long.MaxValue)).Text);
    }

    [Fact]
    [ExpectsLog(LogId.None)]
    public void Long_messages_and_exception_texts_are_truncated()
    {
        var failure = new InvalidOperationException(new string('y', 2 * LogRing.TextCharsMax));
        var text = new string('x', 2 * LogRing.TextCharsMax);
        _ring.CreateLogger("Other").LogError(failure, "{Text}", text);
        var line = Assert.Single(_ring.After(0));
        Assert.Equal(LogRing.TextCharsMax, line.Text.Length);
        Assert.StartsWith(
            "System.InvalidOperationException",
            line.Exception,
            StringComparison.Ordinal
        );
        Assert.Equal(LogRing.TextCharsMax, line.Exception!.Length);
    }

    [Fact]
    public void A_line_records_its_function_and_invocation()
    {
        var log = _ring.CreateLogger(LogFilter.Functions + "shop/buy");
        log.LogInformation("[{Invocation}] {Message}", 7UL, "bought");
        var line = Assert.Single(_ring.After(0));
        Assert.Equal(("bought", 7UL), (line.Text, line.Invocation));
        Assert.Equal(("shop", "buy"), LogFilter.WriterOf(line));
    }

    public void Dispose() => _ring.Dispose();
}
