using System.Text.Json.Serialization.Metadata;

namespace Waverless.Workflows;

public sealed partial class WorkflowContext
{
    /// <summary>Pauses the workflow for a duration, which can range from milliseconds to years.</summary>
    /// <param name="time">
    /// Time to wait. A negative time ends at once, but <see cref="Timeout.InfiniteTimeSpan"/> never ends.
    /// </param>
    /// <exception cref="OperationCanceledException">The workflow was cancelled.</exception>
    public Task Sleep(TimeSpan time) =>
        Turn.Run.Begin(HistoryKind.Sleep, "", item => WithDueTime(item, time)).Ended;

    /// <inheritdoc cref="Sleep(TimeSpan)"/>
    /// <param name="time">Time to wait.</param>
    /// <param name="ct">Ends the wait. Only the workflow's own code may cancel this token.</param>
    public Task Sleep(TimeSpan time, CancellationToken ct) => Cancellable(() => Sleep(time), ct);

    /// <summary>Pauses the workflow until a time. Continues at once if that time has passed.</summary>
    /// <param name="time">The time.</param>
    /// <exception cref="OperationCanceledException">The workflow was cancelled.</exception>
    public Task SleepUntil(DateTimeOffset time) =>
        Turn
            .Run.Begin(
                HistoryKind.Sleep,
                "",
                item => item with { DueMs = Math.Max(item.TimeMs, time.ToUnixTimeMilliseconds()) }
            )
            .Ended;

    /// <summary>
    /// Waits for an event that is sent with <see cref="IWorkflows.RaiseEventAsync"/>. An event that arrived
    /// earlier is returned at once. Each event is returned once.
    /// </summary>
    /// <param name="name">Name of the event.</param>
    /// <param name="timeout">Maximum time to wait. Null for no limit.</param>
    /// <returns>Data of the event. Null after the timeout.</returns>
    /// <exception cref="OperationCanceledException">The workflow was cancelled.</exception>
    public async Task<ReadOnlyMemory<byte>?> WaitForEvent(string name, TimeSpan? timeout = null) =>
        (await ContinueInline(BeginWait(name, timeout, refuse: null)))?.Data;

    /// <summary>
    /// Waits for an event with JSON data. Events whose data cannot be read as this type are ignored.
    /// </summary>
    /// <typeparam name="T">Type of the data.</typeparam>
    /// <param name="name">Name of the event.</param>
    /// <param name="type">JSON metadata of the data.</param>
    /// <param name="timeout">Maximum time to wait. Null for no limit.</param>
    /// <returns>Data of the event. The default value of the type after the timeout.</returns>
    /// <exception cref="OperationCanceledException">The workflow was cancelled.</exception>
    public async Task<T?> WaitForEvent<T>(
        string name,
        JsonTypeInfo<T> type,
        TimeSpan? timeout = null
    ) => (await ContinueInline(TryWaitForEvent(name, type, timeout))).Value;

    /// <summary>Waits for an event with JSON data, and tells whether it arrived before the timeout.</summary>
    /// <typeparam name="T">Type of the data.</typeparam>
    /// <param name="name">Name of the event.</param>
    /// <param name="type">JSON metadata of the data.</param>
    /// <param name="timeout">Maximum time to wait. Null for no limit.</param>
    /// <param name="ct">Ends the wait. Only the workflow's own code may cancel this token.</param>
    /// <exception cref="OperationCanceledException">The workflow or the wait was cancelled.</exception>
    public async Task<(bool HasArrived, T? Value)> TryWaitForEvent<T>(
        string name,
        JsonTypeInfo<T> type,
        TimeSpan? timeout = null,
        CancellationToken ct = default
    )
    {
        ArgumentNullException.ThrowIfNull(type);
        var (received, json) = (default(T), Serializer);
        var raised = await ContinueInline(Cancellable(() => BeginWait(name, timeout, Receive), ct));
        return (raised is not null, received);

        string? Receive(ReadOnlyMemory<byte> data)
        {
            try
            {
                received = json.ReadInput(data.Span, type);
                return null;
            }
            catch (Exception malformed) when (malformed is not OutOfMemoryException)
            {
                return WorkflowLimits.Truncate(malformed.Message);
            }
        }
    }

    /// <summary>
    /// Runs branches until the first one ends, and cancels the others. Their waits receive no events, their
    /// steps and child workflows are cancelled, and the results of their calls are ignored.
    /// </summary>
    /// <param name="branches">
    /// The branches. If one ends at once, for example because its event has arrived, the later ones do not
    /// start.
    /// </param>
    /// <returns>The index of the branch that ended first. If that branch has failed, its exception.</returns>
    public async Task<int> Race(params Func<Task>[] branches)
    {
        ArgumentNullException.ThrowIfNull(branches);
        ArgumentOutOfRangeException.ThrowIfZero(branches.Length);
        var (sources, tasks) = (new List<CancellationTokenSource>(), new List<Task>());
        var winner = -1;
        try
        {
            foreach (
                var branch in branches.TakeWhile(_ => tasks is not [.., { IsCompleted: true }])
            )
            {
                sources.Add(CancellationTokenSource.CreateLinkedTokenSource(Turn.Run.Branch));
                tasks.Add(Turn.Run.InBranch(branch, sources[^1].Token));
            }

            winner = tasks.IndexOf(await ContinueInline(WorkflowRun.FirstOf(tasks)));
        }
        finally
        {
            foreach (var loser in sources.Where((_, index) => index != winner))
            {
                loser.Cancel();
            }
        }

        await tasks[winner];
        return winner;
    }

    /// <summary>Begins a wait that also ends when a token is cancelled.</summary>
    private T Cancellable<T>(Func<T> begin, CancellationToken ct)
    {
        var run = Turn.Run;
        return !ct.CanBeCanceled || ct == run.Cancellation ? begin()
            : !run.Branch.CanBeCanceled ? run.InBranch(begin, ct)
            : run.InBranch(
                begin,
                CancellationTokenSource.CreateLinkedTokenSource(run.Branch, ct).Token
            );
    }

    private Task<HistoryItem?> BeginWait(
        string name,
        TimeSpan? timeout,
        Func<ReadOnlyMemory<byte>, string?>? refuse
    )
    {
        EnsureValidName(name, nameof(name));
        return Turn
            .Run.Begin(
                HistoryKind.Wait,
                name,
                item => timeout is { } time ? WithDueTime(item, time) : item,
                item => new OpenStep(item) { Validator = refuse }
            )
            .Ended;
    }

    private static HistoryItem WithDueTime(HistoryItem item, TimeSpan time) =>
        time == Timeout.InfiniteTimeSpan
            ? item
            : item with
            {
                DueMs = Math.Min(
                    item.TimeMs + (long)Math.Ceiling(Math.Max(0, time.TotalMilliseconds)),
                    DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
                ),
            };
}
