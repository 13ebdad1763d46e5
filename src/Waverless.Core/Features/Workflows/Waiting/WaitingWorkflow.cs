using Waverless.Apps;
using Waverless.Flow;

namespace Waverless.Workflows;

/// <summary>A workflow that has tickets or a running turn.</summary>
internal sealed class WaitingWorkflow(FunctionAddress function, string id, long sinceMs)
{
    public FunctionAddress Function => function;

    public string Id => id;

    public long SinceMs => sinceMs;

    public List<StepTicket> Tickets { get; } = new(1);

    /// <summary>The ticket that counts in the <see cref="StepBacklog"/>. Null if none does.</summary>
    public StepTicket? Counted { get; set; }

    /// <summary>Null if no turn is running.</summary>
    public Func<Task>? Signal { get; set; }

    public Func<Task>? Resume { get; set; }

    public CancellationToken Moved { get; set; }

    public CancellationTokenRegistration OnMoved { get; set; }

    /// <summary>Due time of the stored check in Unix milliseconds. 0 if there is none.</summary>
    public long CheckMs { get; set; }

    public StepTicket? Find(string group) =>
        Tickets.Find(ticket => ticket.Queue.Group.Name == group);
}

/// <summary>The place of a workflow in a queue, for all its steps with the same limits.</summary>
internal sealed class StepTicket(WaitingWorkflow workflow, TicketQueue queue, long sinceMs)
{
    public WaitingWorkflow Workflow => workflow;

    public TicketQueue Queue => queue;

    public long SinceMs => sinceMs;

    /// <summary>Without a refusal, the ticket waits for earlier workflows to claim their permits.</summary>
    public FlowWait Wait => queue.Wait ?? queue.Group.Wait ?? new(WaitReason.Concurrency);

    public LinkedListNode<StepTicket>? Place { get; set; }

    public LimitPermit? Permit { get; set; }

    public ITimer? Expiry { get; set; }

    /// <summary>Whether a message for the permit was sent.</summary>
    public bool IsResumed { get; set; }
}
