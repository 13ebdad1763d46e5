using System.Collections.Concurrent;
using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Jobs;
using Waverless.Nodes;
using Waverless.Workflows;

namespace Waverless.Testing;

/// <summary>Waits until a node is idle, and moves its clock.</summary>
internal sealed class IdleWait(TestSession session, Node node)
{
    /// <summary>
    /// If the node makes no progress for this long and a function has set a timer, the function is
    /// assumed to be waiting for the timer.
    /// </summary>
    private static readonly TimeSpan StallTimeout = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// Number of stall timeouts for which busy functions delay that assumption. They could be polling
    /// until the clock moves.
    /// </summary>
    private const int BusyStallsMax = 20;

    private readonly Gate _gate = new(concurrency: 1, queueMax: int.MaxValue);

    // A parked event that fails again keeps its id.
    private readonly HashSet<(DeadLetterId Id, long FailedMs, int Errors)> _reported = [];
    private readonly ConcurrentDictionary<EventId, bool> _waiting = [];

    private TimeSpan Limit => session.Options.Timeout;

    /// <summary>Waits until all work that is due at the current time has finished.</summary>
    /// <param name="canMove">
    /// Whether the caller will advance the clock after this wait. If so, functions that wait for a
    /// timer count as idle.
    /// </param>
    /// <param name="ct">Cancels the wait.</param>
    /// <exception cref="TimeoutException">The node is still busy after the time limit.</exception>
    public async Task SettleAsync(bool canMove, CancellationToken ct)
    {
        var since = TimeProvider.System.GetTimestamp();
        var (threads, stalls) = (session.Recorder.Threads, 0);
        while (!await IsIdleAsync())
        {
            var (changes, switches) = (session.Activity.Changes, threads.Switches);
            var idle = session.Activity.WhenIdle();
            await Task.WhenAny(idle, Task.Delay(StallTimeout, ct));
            ct.ThrowIfCancellationRequested();
            if (idle.IsCompleted)
            {
                continue;
            }

            var isStalled = changes == session.Activity.Changes;
            var isBusy = threads.IsComputing || switches != threads.Switches;
            stalls = isStalled ? stalls + 1 : 0;
            if (canMove && stalls > (isBusy ? BusyStallsMax : 0) && session.Clock.HasFunctionTimer)
            {
                return;
            }

            // The node retries its writes until the disk has room, so it does not become idle.
            var elapsed = TimeProvider.System.GetElapsedTime(since);
            if (
                session.Recorder.Faults.IsDiskFull
                && (isStalled || elapsed > 10 * StallTimeout)
                && session.Recorder.Running.Count == 0
            )
            {
                return;
            }

            if (elapsed > Limit)
            {
                throw StillBusyError();
            }
        }
    }

    /// <summary>Waits until no function is running.</summary>
    /// <exception cref="TimeoutException">A function is still running after the time limit.</exception>
    public async Task WaitForFunctionsAsync(CancellationToken ct)
    {
        var poll = new Poll(TimeProvider.System, StallTimeout / 10) { Timeout = Limit };
        if (
            !await poll.UntilAsync(
                () =>
                    session.Recorder.Running.Count == 0
                    && !node.Catalog.Current.Apps.Keys.Any(node.Deployer.IsBusy),
                ct
            )
        )
        {
            throw StillBusyError();
        }
    }

    /// <summary>
    /// Advances the clock by a time span. Stops at each due time on the way and fires the timers.
    /// </summary>
    public async Task AdvanceAsync(TimeSpan by, CancellationToken ct)
    {
        await _gate.EnterAsync(ct);
        try
        {
            await SettleAsync(canMove: true, ct);
            var end = session.Clock.GetUtcNow() + by;
            while (session.Clock.TryMoveToNext(end))
            {
                // Wait for the node to become idle only if an application timer has fired or new work
                // has started. The node's own timers fire every second, so waiting after each of them
                // would be slow.
                var changes = session.Activity.Changes;
                var isOfApplication = session.Clock.FireDue();
                var hasStarted = changes != session.Activity.Changes && !session.Activity.IsIdle;
                if (isOfApplication || hasStarted)
                {
                    await SettleAsync(canMove: true, ct);
                }

                ct.ThrowIfCancellationRequested();
            }

            session.Clock.MoveTo(end);
            await SettleAsync(canMove: true, ct);
        }
        finally
        {
            _gate.Exit();
        }
    }

    /// <summary>Throws if there are unreported failures of events or workflows.</summary>
    /// <exception cref="FailedEventsException">
    /// At least one failed event has not been reported yet.
    /// </exception>
    public async Task ThrowIfFailedAsync(CancellationToken ct)
    {
        var failed = new List<DeadLetter>();
        var query = new DeadLetterQuery { Limit = DeadLetterQuery.PageMax };
        do
        {
            var page = await node.OwnDeadLetters.ListAsync(query, ct);
            lock (_reported)
            {
                failed.AddRange(
                    page.Letters.Where(letter =>
                        _reported.Add((letter.Id, letter.FailedMs, letter.Record.Errors.Length))
                    )
                );
            }

            query = query with { After = page.Next };
        } while (query.After is not null);

        var workflows = session.FailedWorkflows.Take();
        var waiting = TakeWaitingForCode();
        if (failed.Count > 0 || workflows.Count > 0 || waiting.Count > 0)
        {
            throw new FailedEventsException(failed, workflows, waiting);
        }
    }

    /// <summary>Waits until a call has completed, at most for the test's time limit.</summary>
    /// <exception cref="TimeoutException">The call takes longer than the time limit.</exception>
    public async Task<T> WithTimeoutAsync<T>(Task<T> running, CancellationToken ct)
    {
        if (!running.IsCompleted)
        {
            using var over = CancellationTokenSource.CreateLinkedTokenSource(ct);
            var first = await Task.WhenAny(running, Task.Delay(Limit, over.Token));
            await over.CancelAsync();
            if (first != running && !ct.IsCancellationRequested)
            {
                throw StillBusyError();
            }
        }

        return await running;
    }

    /// <summary>Waits for the end of a workflow, at most for the test's time limit.</summary>
    /// <exception cref="TimeoutException">The workflow has not ended within the time limit.</exception>
    public ValueTask<Workflow?> WaitForWorkflowAsync(
        Func<CancellationToken, ValueTask<Workflow?>> wait,
        Func<ValueTask<Workflow?>> find,
        CancellationToken ct
    ) =>
        WaitForEndAsync(
            wait,
            find,
            workflow =>
                $"The workflow '{workflow?.Id}' has not ended after {Limit.TotalSeconds} s. "
                + $"It is in the state {workflow?.State}, "
                + $"and waits for: {workflow?.Error ?? string.Join(", ", workflow?.WaitsFor ?? [])}.",
            ct
        );

    /// <summary>Waits for the end of a job, at most for the test's time limit.</summary>
    /// <exception cref="TimeoutException">The job has not ended within the time limit.</exception>
    public ValueTask<Job?> WaitForJobAsync(
        Func<CancellationToken, ValueTask<Job?>> wait,
        Func<ValueTask<Job?>> find,
        CancellationToken ct
    ) =>
        WaitForEndAsync(
            wait,
            find,
            job =>
                $"The job '{job?.Id}' of '{job?.Function}' has not ended after {Limit.TotalSeconds} s. "
                + $"It is in the state {job?.State}."
                + (job?.DueAt is { } due ? $" It is due in {due - session.Time.GetUtcNow()}." : "")
                + (job?.Error is { } error ? $" Its last error was: {error.TrimEnd('.')}." : ""),
            ct
        );

    /// <summary>Returns the unreported errors of events that wait for code, one per function.</summary>
    private List<string> TakeWaitingForCode()
    {
        var nowMs = session.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var errors = new List<string>();
        foreach (var queue in node.FunctionQueues.QueuesOf(null))
        {
            if (
                queue.Survey(survey => survey.DescribeProgress(nowMs)).Repeated
                    is (var id, { Reason.NeedsOtherCode: true } reruns)
                && _waiting.TryAdd(id, true)
            )
            {
                errors.Add($"{reruns.Error}");
            }
        }

        return errors;
    }

    private async ValueTask<T> WaitForEndAsync<T>(
        Func<CancellationToken, ValueTask<T>> wait,
        Func<ValueTask<T>> find,
        Func<T, string> describe,
        CancellationToken ct
    )
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(ct);
        limit.CancelAfter(Limit);
        try
        {
            return await wait(limit.Token);
        }
        catch (OperationCanceledException)
            when (limit.IsCancellationRequested && !ct.IsCancellationRequested)
        {
            throw new TimeoutException(
                describe(await find())
                    + (session.HasTestClock ? " In a test, time passes only in AdvanceAsync." : "")
            );
        }
    }

    /// <summary>
    /// Returns whether the node is idle. A timer may just have resumed application code that the node
    /// does not track. The method therefore yields first to let such code start.
    /// </summary>
    private async Task<bool> IsIdleAsync()
    {
        var changes = session.Activity.Changes;
        if (node.Parts.Outbox is { } outbox)
        {
            await outbox.FlushAsync(retries: true, CancellationToken.None);
        }

        for (var i = 0; i < 3; i++)
        {
            await Task.Run(static () => { });
        }

        return session.Activity.IsIdle && changes == session.Activity.Changes;
    }

    private TimeoutException StillBusyError()
    {
        var functions = session
            .Recorder.Running.GroupBy(function => function)
            .Select(group => group.Count() == 1 ? $"{group.Key}" : $"{group.Key} ({group.Count()})")
            .Order(StringComparer.Ordinal)
            .ToList();
        var running =
            functions.Count > 0
                ? $"These functions are running: {string.Join(", ", functions)}."
                : "No function is running, but the node is still processing events.";
        var advice = session.Clock.HasFunctionTimer
            ? " A function is waiting for the test clock. Call it without await, then call AdvanceAsync."
            : "";
        return new TimeoutException(
            $"The node is still busy after {Limit.TotalSeconds} s. {running}{advice} The setting "
                + $"{nameof(WaverlessTestOptions)}.{nameof(WaverlessTestOptions.Timeout)} changes "
                + "the limit."
        );
    }
}
