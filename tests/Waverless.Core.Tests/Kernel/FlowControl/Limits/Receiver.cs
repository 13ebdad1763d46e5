using Waverless.Simulation;

namespace Waverless.Flow.Limits;

/// <summary>A simulated service that records each violation of its limit.</summary>
internal sealed class Receiver(SimLoop loop, LimitSettings limit)
{
    private readonly Dictionary<string, Queue<TimeSpan>> _windows = [];
    private readonly List<(string Key, int Cost, TimeSpan End)> _running = [];

    public List<string> Violations { get; } = [];

    public long Cost { get; private set; }

    /// <summary>Records a request, which continues even if its sender crashes.</summary>
    public void Arrive(string key, int cost, TimeSpan lasts)
    {
        var now = loop.Clock.Elapsed;
        Cost += cost;
        _running.RemoveAll(run => run.End <= now);
        _running.Add((key, cost, now + lasts));
        Check(_running.Sum(run => run.Cost), limit.Concurrency, "at once");
        Check(
            _running.Sum(run => run.Key == key ? run.Cost : 0),
            limit.ConcurrencyPerKey,
            $"of {key} at once"
        );
        Count("all keys", limit.Rate);
        Count(key, limit.RatePerKey);

        void Count(string name, LimitRate? rate)
        {
            var window = _windows[name] = _windows.GetValueOrDefault(name) ?? [];
            for (var i = 0; rate is not null && i < cost; i++)
            {
                window.Enqueue(now + rate.Period);
            }

            while (window.TryPeek(out var end) && end <= now)
            {
                window.Dequeue();
            }

            Check(window.Count, rate?.Count, $"of {name} in a period");
        }

        void Check(int count, int? allowed, string what)
        {
            if (count > allowed)
            {
                Violations.Add($"{now}: {count} {what}");
            }
        }
    }
}
