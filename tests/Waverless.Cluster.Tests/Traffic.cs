namespace Waverless.ClusterProcesses;

/// <summary>
/// Callers at each node that send one request after the other until they are stopped.
/// </summary>
internal sealed class Traffic
{
    private const int CallersDefault = 2;

    // Leaves processor time for the nodes, and by default also for other tests.
    private static readonly TimeSpan PauseDefault = TimeSpan.FromMilliseconds(
        DeepRun.Choose(20, 5)
    );

    private readonly Tally _tally;
    private readonly TimeSpan _pause;
    private readonly List<Task> _callers = [];
    private volatile bool _isOver;

    private Traffic(Tally tally, TimeSpan pause) => (_tally, _pause) = (tally, pause);

    /// <summary>Starts the callers.</summary>
    /// <param name="nodes">Nodes that get the requests.</param>
    /// <param name="tally">Counts the results.</param>
    /// <param name="ask">Sends one request.</param>
    /// <param name="callers">Number of callers per node.</param>
    /// <param name="pause">Pause after each request. Null for the default.</param>
    public static Traffic Start(
        IReadOnlyList<ProcessNode> nodes,
        Tally tally,
        Func<ProcessNode, Task> ask,
        int callers = CallersDefault,
        TimeSpan? pause = null
    )
    {
        var traffic = new Traffic(tally, pause ?? PauseDefault);
        for (var caller = 0; caller < callers; caller++)
        {
            traffic._callers.AddRange(nodes.Select(node => traffic.CallAsync(node, ask)));
        }

        return traffic;
    }

    /// <summary>Waits until the given number of further requests has ended.</summary>
    public async Task MoreAsync(int requests)
    {
        var enough = _tally.Settled + requests;
        await Eventually.HoldsAsync(() => _tally.Settled >= enough);
    }

    /// <summary>Stops the callers and waits for the running requests.</summary>
    public Task StopAsync()
    {
        _isOver = true;
        return Task.WhenAll(_callers);
    }

    private async Task CallAsync(ProcessNode node, Func<ProcessNode, Task> ask)
    {
        while (!_isOver)
        {
            await ask(node);
            await Task.Delay(_pause);
        }
    }
}
