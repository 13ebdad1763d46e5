namespace Scheduling.Days;

/// <summary>The cold starts and the memory of a policy on the measured day.</summary>
internal sealed class DayOutcome
{
    private readonly int[] _calls = new int[DayWorkload.Apps];
    private readonly int[] _cold = new int[DayWorkload.Apps];

    /// <summary>Mean memory of all loaded apps, busy or idle.</summary>
    public double Bytes { get; private set; }

    /// <summary>Number of starts in advance.</summary>
    public int Prewarms { get; set; }

    public int ColdStarts => _cold.Sum();

    /// <summary>The percentage of cold calls of each app that was called.</summary>
    public IEnumerable<double> ColdPercentages =>
        _calls.Zip(_cold).Where(app => app.First > 0).Select(app => 100.0 * app.Second / app.First);

    public void AddCall(int app, long atMs, bool isCold)
    {
        if (atMs is >= DayWorkload.FromMs and < DayWorkload.UntilMs)
        {
            _calls[app]++;
            _cold[app] += isCold ? 1 : 0;
        }
    }

    public void AddMemory(long bytes, long fromMs, long untilMs)
    {
        var ms = Math.Min(untilMs, DayWorkload.UntilMs) - Math.Max(fromMs, DayWorkload.FromMs);
        Bytes += (double)bytes * Math.Max(0, ms) / DayWorkload.DayMs;
    }
}
