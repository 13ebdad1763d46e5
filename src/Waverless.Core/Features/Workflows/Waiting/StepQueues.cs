using System.Collections.Immutable;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Flow;

namespace Waverless.Workflows;

/// <summary>The workflows of a node whose steps wait for named limits. Thread-safe.</summary>
/// <remarks>
/// A waiting workflow is not running. It has a ticket in the queue of its limits and fairness key. When the
/// ticket gets a permit, a message resumes the workflow, whose step then claims the permit. Tickets exist
/// only in memory, so each waiting workflow also has a delayed message that makes it check again.
/// </remarks>
internal sealed class StepQueues(
    Limiter limiter,
    LimitCatalog declared,
    FlowRules rules,
    BackgroundTasks tasks,
    StepBacklog backlog
)
{
    /// <summary>Maximum number of workflows with tickets. Others continue at their next check.</summary>
    public const int WorkflowsMax = 100_000;

    /// <summary>Longest delay of the message that makes a waiting workflow check again.</summary>
    public const long CheckDelayMsMax = 600_000;

    private const long CheckDelayMsMin = 10_000;
    private const long CheckDelayMsPerWorkflow = 200;

    private static readonly TimeSpan ClaimTimeout = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = backlog.Lock;
    private readonly Dictionary<(FunctionAddress, string), WaitingWorkflow> _workflows =
        backlog.Workflows;
    private readonly Dictionary<(FunctionAddress, string), StepGroup> _groups = [];

    public LimitCatalog Declared => declared;

    /// <summary>Registers a running turn, which must call <see cref="EndTurn"/>.</summary>
    /// <param name="function">Function of the workflow.</param>
    /// <param name="id">Id of the workflow.</param>
    /// <param name="signal">Notifies the turn of a permit.</param>
    /// <param name="resume">Starts another turn.</param>
    /// <param name="moved">Cancelled when the workflow's partition leaves this node.</param>
    public WaitingWorkflow BeginTurn(
        FunctionAddress function,
        string id,
        Func<Task> signal,
        Func<Task> resume,
        CancellationToken moved
    )
    {
        lock (_lock)
        {
            if (!_workflows.TryGetValue((function, id), out var workflow))
            {
                _workflows.Add((function, id), workflow = new(function, id, tasks.NowMs));
            }

            (workflow.Signal, workflow.Resume, workflow.Moved) = (signal, resume, moved);
            workflow.OnMoved.Unregister();
            Update(workflow);
            return workflow;
        }
    }

    /// <summary>Returns whether a workflow has a ticket without a permit.</summary>
    public bool IsWaiting(WaitingWorkflow workflow, string group)
    {
        lock (_lock)
        {
            return workflow.Find(group) is { Permit: null };
        }
    }

    /// <summary>Returns the permit for a step. If the result is null, the workflow has a ticket.</summary>
    /// <param name="workflow">The workflow.</param>
    /// <param name="group">Identifies the limits and costs.</param>
    /// <param name="uses">The limits and costs.</param>
    /// <param name="key">Fairness key of the workflow.</param>
    public LimitPermit? TryStart(
        WaitingWorkflow workflow,
        string group,
        ImmutableArray<LimitUse> uses,
        string? key
    )
    {
        lock (_lock)
        {
            if (workflow.Find(group) is { } ticket)
            {
                return ticket.Permit is null ? null : Claim(ticket);
            }

            var steps =
                _groups.GetValueOrDefault((workflow.Function, group))
                ?? new(this, rules, workflow.Function, group, uses);
            var queue = steps.Queues.GetValueOrDefault(key ?? "") ?? new(steps, key);
            if (queue.Waiting.Count == 0 && TryAcquire(queue) is { } permit)
            {
                return permit;
            }

            _groups[(workflow.Function, group)] = steps;
            steps.Queues[key ?? ""] = queue;
            ticket = new(workflow, queue, tasks.NowMs);
            ticket.Place = queue.Waiting.AddLast(ticket);
            workflow.Tickets.Add(ticket);
            steps.Place(queue);
            return null;
        }
    }

    /// <summary>Returns the delay of a check, which grows with the wait and the number of waiters.</summary>
    public long CheckDelayMsOf(WaitingWorkflow workflow)
    {
        lock (_lock)
        {
            var delayMs = Math.Max(
                tasks.NowMs - workflow.SinceMs,
                _workflows.Count * CheckDelayMsPerWorkflow
            );
            return Math.Min(CheckDelayMsMin + delayMs, CheckDelayMsMax);
        }
    }

    /// <summary>Removes the tickets that a workflow does not need any more.</summary>
    /// <param name="function">Function of the workflow.</param>
    /// <param name="id">Id of the workflow.</param>
    /// <param name="groups">The groups whose steps still wait. Null to keep all tickets.</param>
    public void EndTurn(FunctionAddress function, string id, IReadOnlyCollection<string>? groups)
    {
        lock (_lock)
        {
            if (!_workflows.TryGetValue((function, id), out var workflow))
            {
                return;
            }

            workflow.Signal = null;
            foreach (var ticket in workflow.Tickets.ToArray())
            {
                if (
                    groups?.Contains(ticket.Queue.Group.Name) == false
                    || _workflows.Count > WorkflowsMax
                )
                {
                    Discard(ticket);
                }
                else if (ticket is { Permit: not null, IsResumed: false })
                {
                    Notify(ticket);
                }
            }

            Update(workflow);
            if (workflow.Tickets.Count > 0)
            {
                workflow.OnMoved.Unregister();
                workflow.OnMoved = workflow.Moved.UnsafeRegister(
                    _ => tasks.Start(() => DropIfMoved(workflow)),
                    null
                );
            }
        }
    }

    /// <summary>Takes the permits that a limit offers to a key, or with null to the whole group.</summary>
    public void Wake(StepGroup group, TicketQueue? queue)
    {
        lock (_lock)
        {
            group.SetWait(queue, null);
            Grant(group);
        }
    }

    private Task DropIfMoved(WaitingWorkflow workflow)
    {
        lock (_lock)
        {
            while (
                workflow
                    is {
                        Signal: null,
                        Moved.IsCancellationRequested: true,
                        Tickets: [var ticket, ..]
                    }
            )
            {
                Discard(ticket);
            }
        }

        return Task.CompletedTask;
    }

    private LimitPermit? Claim(StepTicket ticket)
    {
        var queue = ticket.Queue;
        if (ticket.Permit!.CanStart())
        {
            return Remove(ticket);
        }

        var next = new StepTicket(ticket.Workflow, queue, ticket.SinceMs);
        next.Place = queue.Waiting.AddFirst(next);
        ticket.Workflow.Tickets.Add(next);
        Discard(ticket);
        return null;
    }

    private LimitPermit? TryAcquire(TicketQueue queue)
    {
        var group = queue.Group;
        LimitPermit? permit = null;
        if (
            (group.Wait ?? queue.Wait) is null
            && !limiter.TryAcquire(group.Uses, queue.Key, group, queue, out permit, out var wait)
        )
        {
            group.SetWait(wait.IsForKey ? queue : null, wait);
        }

        return permit;
    }

    private void Grant(StepGroup group)
    {
        while (group is { Wait: null, First: { } queue } && !tasks.IsStopping)
        {
            var ticket = queue.Waiting.First!.Value;
            var workflow = ticket.Workflow;
            if (workflow.Signal is null && !CanResume(workflow, queue.Key))
            {
                // A permit would be wasted. The workflow gets another ticket when its message runs.
                Unlink(ticket);
            }
            else if (TryAcquire(queue) is { } permit)
            {
                queue.Waiting.RemoveFirst();
                queue.Unclaimed++;
                ticket.Permit = permit;
                group.OnGranted(queue);
                Update(workflow);
                ticket.Expiry = tasks.CreateTimer(() => Expire(ticket));
                ticket.Expiry.Change(ClaimTimeout, Timeout.InfiniteTimeSpan);
            }
            else
            {
                continue;
            }

            Notify(ticket);
        }
    }

    private bool CanResume(WaitingWorkflow workflow, string? key) =>
        !workflow.Moved.IsCancellationRequested
        && !rules.IsPaused(workflow.Function)
        && (key is null || !rules.IsPaused(workflow.Function, key));

    private void Notify(StepTicket ticket)
    {
        ticket.IsResumed = ticket.Workflow.Signal is null;
        tasks.Start(ticket.Workflow.Signal ?? ticket.Workflow.Resume!);
    }

    private void Expire(StepTicket ticket)
    {
        lock (_lock)
        {
            if (ticket.Workflow.Tickets.Contains(ticket))
            {
                Discard(ticket);
            }
        }
    }

    private void Discard(StepTicket ticket)
    {
        // A release wakes other waiters, which must not run under this lock.
        if (Remove(ticket) is { } unused)
        {
            tasks.Start(() =>
            {
                unused.Release();
                return Task.CompletedTask;
            });
        }
    }

    private LimitPermit? Remove(StepTicket ticket)
    {
        Unlink(ticket);
        Grant(ticket.Queue.Group);
        return ticket.Permit;
    }

    private void Unlink(StepTicket ticket)
    {
        var queue = ticket.Queue;
        if (ticket.Permit is null)
        {
            queue.Waiting.Remove(ticket.Place!);
        }
        else
        {
            queue.Unclaimed--;
            ticket.Expiry!.Dispose();
        }

        var group = queue.Group;
        group.Place(queue);
        if (queue is { Waiting.Count: 0, Unclaimed: 0 })
        {
            group.Queues.Remove(queue.Key ?? "");
        }

        if (group.Queues.Count == 0)
        {
            _groups.Remove((ticket.Workflow.Function, group.Name));
        }

        ticket.Workflow.Tickets.Remove(ticket);
        Update(ticket.Workflow);
    }

    private void Update(WaitingWorkflow workflow)
    {
        backlog.Update(workflow);
        if (workflow is { Tickets: [], Signal: null })
        {
            workflow.OnMoved.Unregister();
            _workflows.Remove((workflow.Function, workflow.Id));
        }
    }
}
