using System.CommandLine;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Live;

/// <summary>
/// <c>waverless wait</c>: lets scripts wait until a node is ready or has finished all work.
/// </summary>
internal static class WaitCommand
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// Minimum timeout of one request. The node gets this long to respond, even if the command has
    /// less time left.
    /// </summary>
    private static readonly TimeSpan MinRequestTimeout = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Maximum time to wait for one response. After this time, the request is sent again.
    /// </summary>
    private static readonly TimeSpan MaxRequestTimeout = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromMinutes(1);

    private static readonly Argument<string> Until = CreateUntil();

    private static readonly Option<TimeSpan?> Timeout = Durations.Option(
        "--timeout",
        "The maximum time to wait. Exits with code 6 on timeout. Default: 1m"
    );

    public static Command Create() =>
        new ToolCommand(
            "wait",
            "Waits until a node accepts requests, or until all work has finished",
            "waverless wait ready && waverless deploy apps",
            "waverless wait quiet --timeout 5m"
        )
        {
            Until,
            Timeout,
        }.WithAction(RunAsync);

    private static Argument<string> CreateUntil()
    {
        var until = new Argument<string>("until")
        {
            Description = "ready: the node accepts requests. quiet: nothing is running or waiting",
        };
        until.AcceptOnlyFromAmong("ready", "quiet");
        return until;
    }

    private static async Task RunAsync(CommandRun run, CancellationToken ct)
    {
        var time = run.Terminal.Time;
        var began = time.GetTimestamp();
        var longest = run.Get(Timeout) ?? DefaultTimeout;
        while (true)
        {
            var obstacle = await FindWaitReasonAsync(run, longest - time.GetElapsedTime(began), ct);
            if (obstacle is null)
            {
                return;
            }

            if (time.GetElapsedTime(began) >= longest)
            {
                throw new ToolException(
                    ExitCode.TimedOut,
                    "timed_out",
                    $"Not {run.Get(Until)} after {longest.TotalSeconds} s: {obstacle}"
                );
            }

            await Task.Delay(PollInterval, time, ct);
        }
    }

    /// <summary>
    /// Sends one request to the node. Returns the reason to keep waiting, or null if there is none.
    /// </summary>
    private static async Task<string?> FindWaitReasonAsync(
        CommandRun run,
        TimeSpan left,
        CancellationToken ct
    )
    {
        try
        {
            return await run.WithinAsync(
                left < MinRequestTimeout ? MinRequestTimeout
                    : left > MaxRequestTimeout ? MaxRequestTimeout
                    : left,
                end =>
                    run.Get(Until) == "ready"
                        ? FindUnreadyAsync(run, end)
                        : FindBusyAsync(run.Node, end),
                ct
            );
        }
        catch (ToolException e) when (e.Exit == ExitCode.TimedOut)
        {
            return e.Message;
        }
    }

    private static async Task<string?> FindUnreadyAsync(CommandRun run, CancellationToken ct)
    {
        try
        {
            using var response = await run.Node.SendAsync(
                HttpMethod.Get,
                "health/ready",
                QueryText.None,
                null,
                ct
            );
            return null;
        }
        catch (ToolException e) when (e.Exit is ExitCode.Unreachable or ExitCode.Failed)
        {
            // A node that is starting is first unreachable and then unhealthy.
            return e.Exit == ExitCode.Unreachable ? e.Message : "the node is not ready.";
        }
    }

    private static async Task<string?> FindBusyAsync(NodeClient node, CancellationToken ct)
    {
        var (overview, _) = await node.GetAsync<OverviewInfo>("overview", QueryText.None, ct);
        var down = overview.Nodes.Where(one => one.State is "out").Select(one => one.Node);
        if (down.Concat(overview.Silent ?? []).ToList() is [var away, ..])
        {
            return $"node {away} is not responding and may have unfinished work.";
        }

        var waiting = overview.Backlog;
        var running = overview.Nodes.Sum(one => one.Load?.Active + one.Load?.Queued ?? 0);
        return waiting + running == 0
            ? null
            : $"Waiting: {Units.Count(waiting, "event")}. Running: {Units.Count(running, "call")}.";
    }
}
