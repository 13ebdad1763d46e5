using Waverless.Invocations;
using Waverless.Runtime.Managed;
using Waverless.Scheduling;

namespace Waverless.Simulation.Clusters;

/// <summary>
/// Simulates a cluster that gets three times the load that it can handle, from clients that retry
/// rejected requests, and then a load below its capacity. New requests do not wait for earlier ones.
/// </summary>
/// <param name="seed">Random seed.</param>
/// <param name="queue">Length of the queue of each function on each node.</param>
/// <param name="patience">Time after which clients ignore the response.</param>
/// <param name="knowsPatience">Whether the requests contain that time as their timeout.</param>
internal sealed class OverloadStorm(int seed, int queue, TimeSpan patience, bool knowsPatience)
{
    public const double CalmShare = 0.7;
    public const double OverloadShare = 3;
    public const int CalmSeconds = 10;

    private const int AfterSeconds = 30;

    private const int Nodes = 3;

    // One call of the app that runs anywhere, and one of the app that the node owns.
    private const int Concurrency = 2;
    private const int TriesMax = 3;
    private static readonly TimeSpan Work = TimeSpan.FromMilliseconds(50);

    private readonly ClusterSim _sim = new(seed, Nodes)
    {
        Scheduler = new RandomScheduler(new SeededSequence((ulong)seed)),
    };

    private readonly int[] _good = new int[CalmSeconds + OverloadSeconds + AfterSeconds];
    private readonly int[] _asked = new int[CalmSeconds + OverloadSeconds + AfterSeconds];
    private int _open;

    /// <summary>Duration of the overload.</summary>
    public static int OverloadSeconds { get; } = DeepRun.Choose(15, 60);

    /// <summary>Number of requests that the cluster can handle per second.</summary>
    public static double Capacity => Nodes * Concurrency / Work.TotalSeconds;

    /// <summary>Number of requests in each second.</summary>
    public IReadOnlyList<int> Asked => _asked;

    /// <summary>Number of these requests that were answered in time.</summary>
    public IReadOnlyList<int> Good => _good;

    /// <summary>Number of responses by status, including late ones.</summary>
    public SortedDictionary<InvocationStatus, int> Answers { get; } = [];

    /// <summary>Longest time until any response.</summary>
    public TimeSpan Longest { get; private set; }

    /// <summary>Maximum number of concurrent calls.</summary>
    public int OpenMax { get; private set; }

    public void Run()
    {
        // One app runs anywhere, so that two of three calls are forwarded. The others run where
        // their keys are.
        Add("any", f => f.Rpc());
        for (var i = 0; i < Nodes; i++)
        {
            var app = Enumerable
                .Range(0, 1_000)
                .Select(n => $"home-{n}")
                .First(app => _sim.OwnerOf(app) == i + 1);
            Add(app, f => f.Rpc().Reads("k_{}"));
        }

        _sim.Run(async () =>
        {
            await _sim.ConvergedAsync();
            var asking = new List<Task>();
            for (var second = 0; second < _asked.Length; second++)
            {
                var isOverload = second >= CalmSeconds && second < CalmSeconds + OverloadSeconds;
                await AskForASecondAsync(second, isOverload ? OverloadShare : CalmShare, asking);
            }

            await Task.WhenAll(asking);
        });
    }

    private void Add(string name, Action<FunctionBuilder> declare)
    {
        var app = _sim.App(name);

        // Half of the calls are for the app that runs anywhere, so each app gets the load that it
        // can handle.
        app.Limits = app.Limits with
        {
            Concurrency = 1,
            Queue = queue,
        };
        app.Function("work", declare, _ => _sim.Loop.DelayAsync(Work));
        app.With("work", function => function with { Limits = app.Limits });
    }

    /// <summary>Sends requests for one second without waiting for responses.</summary>
    private async Task AskForASecondAsync(int second, double share, List<Task> asking)
    {
        var rate = share * Capacity;
        for (var at = Pause(rate); at < 1; at += Pause(rate))
        {
            asking.Add(AskAsync(second, at));
        }

        await _sim.Loop.DelayAsync(1);
    }

    /// <summary>Returns the time until the next request of a Poisson process.</summary>
    private double Pause(double rate) => -Math.Log(1 - _sim.Loop.Random.NextDouble()) / rate;

    private async Task AskAsync(int second, double at)
    {
        await _sim.Loop.DelayAsync(at);
        _asked[second]++;
        var app = _sim.Apps[_sim.Loop.Random.Next(2) == 0 ? 0 : _sim.Loop.Random.Next(1, 4)];
        var began = _sim.Loop.Clock.Elapsed;
        for (var attempt = 1; attempt <= TriesMax; attempt++)
        {
            var node = _sim.Nodes[(uint)_sim.Loop.Random.Next(1, Nodes + 1)];
            OpenMax = Math.Max(OpenMax, ++_open);
            var sent = _sim.Loop.Clock.Elapsed;
            var left = patience - (sent - began);
            var response = await node.CallAsync(
                app.Name + "/work",
                timeout: knowsPatience ? left : null
            );
            _open--;
            Answers[response.Status] = Answers.GetValueOrDefault(response.Status) + 1;
            var now = _sim.Loop.Clock.Elapsed;
            Longest = now - sent > Longest ? now - sent : Longest;
            if (response.IsCompleted)
            {
                _good[second] += now - began <= patience ? 1 : 0;
                return;
            }

            // Half of the clients ignore the delay that the response asks for.
            await _sim.Loop.DelayAsync(_sim.Loop.Random.Next(2) * 0.5);
            if (_sim.Loop.Clock.Elapsed - began >= patience)
            {
                return;
            }
        }
    }
}
