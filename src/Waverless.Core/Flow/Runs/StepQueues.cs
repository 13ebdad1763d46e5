using System.Collections.Immutable;
using Waverless.Apps;
using Waverless.Concurrency;

namespace Waverless.Flow;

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
    BackgroundTasks tasks
)
{
    /// <summary>Maximum number of workflows with tickets. Others continue at their next check.</summary>
    public const int WorkflowsMax = 100_000;

    /// <summary>Maximum number of permits per queue that are not claimed yet.</summary>
    private const int UnclaimedMax = 8;

    private const long CheckDelayMsMin = 10_000;
    private const long CheckDelayMsMax = 600_000;
    private const long CheckDelayMsPerWorkflow = 200;

    private static readonly TimeSpan ClaimTimeout = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly Dictionary<(FunctionAddress, string), WaitingWorkflow> _workflows = [];
    private readonly Dictionary<(string Group, string? Key), TicketQueue> _queues = [];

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

            var queue = _queues.GetValueOrDefault((group, key)) ?? new(this, group, uses, key);
            if (queue.Waiting.Count == 0 && TryAcquire(queue) is { } permit)
            {
                return permit;
            }

            _queues[(group, key)] = queue;
            ticket = new(workflow, queue);
            ticket.Place = queue.Waiting.AddLast(ticket);
            workflow.Tickets.Add(ticket);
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
                    groups?.Contains(ticket.Queue.Group) == false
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

            RemoveIfIdle(workflow);
        }
    }

    private LimitPermit? Claim(Ticket ticket)
    {
        var queue = ticket.Queue;
        if (ticket.Permit!.CanStart())
        {
            return Remove(ticket);
        }

        var next = new Ticket(ticket.Workflow, queue);
        next.Place = queue.Waiting.AddFirst(next);
        ticket.Workflow.Tickets.Add(next);
        Discard(ticket);
        return null;
    }

    private void Wake(TicketQueue queue)
    {
        lock (_lock)
        {
            queue.IsRefused = false;
            Grant(queue);
        }
    }

    private LimitPermit? TryAcquire(TicketQueue queue)
    {
        LimitPermit? permit = null;
        queue.IsRefused =
            queue.IsRefused
            || !limiter.TryAcquire(queue.Uses, queue.Key, queue, queue, out permit, out _);
        return permit;
    }

    private void Grant(TicketQueue queue)
    {
        while (
            queue.Waiting.First?.Value is { } ticket
            && queue.Unclaimed < UnclaimedMax
            && !tasks.IsStopping
        )
        {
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
                ticket.Expiry = tasks.CreateTimer(() => Expire(ticket));
                ticket.Expiry.Change(ClaimTimeout, Timeout.InfiniteTimeSpan);
            }
            else
            {
                return;
            }

            Notify(ticket);
        }
    }

    private bool CanResume(WaitingWorkflow workflow, string? key) =>
        !workflow.Moved.IsCancellationRequested
        && !rules.IsPaused(workflow.Function)
        && (key is null || !rules.IsPaused(workflow.Function, key));

    private void Notify(Ticket ticket)
    {
        ticket.IsResumed = ticket.Workflow.Signal is null;
        tasks.Start(ticket.Workflow.Signal ?? ticket.Workflow.Resume!);
    }

    private void Expire(Ticket ticket)
    {
        lock (_lock)
        {
            if (ticket.Workflow.Tickets.Contains(ticket))
            {
                Discard(ticket);
            }
        }
    }

    private void Discard(Ticket ticket)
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

    private LimitPermit? Remove(Ticket ticket)
    {
        Unlink(ticket);
        Grant(ticket.Queue);
        return ticket.Permit;
    }

    private void Unlink(Ticket ticket)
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

        if (queue is { Waiting.Count: 0, Unclaimed: 0 })
        {
            _queues.Remove((queue.Group, queue.Key));
        }

        ticket.Workflow.Tickets.Remove(ticket);
        RemoveIfIdle(ticket.Workflow);
    }

    private void RemoveIfIdle(WaitingWorkflow workflow)
    {
        if (workflow is { Tickets: [], Signal: null })
        {
            _workflows.Remove((workflow.Function, workflow.Id));
        }
    }

    /// <summary>A workflow that has tickets or a running turn.</summary>
    internal sealed class WaitingWorkflow(FunctionAddress function, string id, long sinceMs)
    {
        public FunctionAddress Function => function;

        public string Id => id;

        public long SinceMs => sinceMs;

        public List<Ticket> Tickets { get; } = new(1);

        /// <summary>Null if no turn is running.</summary>
        public Func<Task>? Signal { get; set; }

        public Func<Task>? Resume { get; set; }

        public CancellationToken Moved { get; set; }

        /// <summary>Due time of the stored check in Unix milliseconds. 0 if there is none.</summary>
        public long CheckMs { get; set; }

        public Ticket? Find(string group) => Tickets.Find(ticket => ticket.Queue.Group == group);
    }

    /// <summary>The place of a workflow in a queue, for all its steps with the same limits.</summary>
    internal sealed class Ticket(WaitingWorkflow workflow, TicketQueue queue)
    {
        public WaitingWorkflow Workflow => workflow;

        public TicketQueue Queue => queue;

        public LinkedListNode<Ticket>? Place { get; set; }

        public LimitPermit? Permit { get; set; }

        public ITimer? Expiry { get; set; }

        /// <summary>Whether a message for the permit was sent.</summary>
        public bool IsResumed { get; set; }
    }

    /// <summary>The tickets with the same limits, costs and fairness key.</summary>
    internal sealed class TicketQueue(
        StepQueues owner,
        string group,
        ImmutableArray<LimitUse> uses,
        string? key
    ) : ILimitWaiter
    {
        public string Group => group;

        public ImmutableArray<LimitUse> Uses => uses;

        public string? Key => key;

        public LinkedList<Ticket> Waiting { get; } = [];

        public int Unclaimed { get; set; }

        /// <summary>Whether the limiter will call <see cref="Wake"/>.</summary>
        public bool IsRefused { get; set; }

        public void Wake() => owner.Wake(this);
    }
}
