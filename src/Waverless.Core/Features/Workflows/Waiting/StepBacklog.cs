using Waverless.Apps;
using Waverless.Events;
using Waverless.Flow;

namespace Waverless.Workflows;

/// <summary>Counts the workflows that wait for limits, by function and fairness key. Thread-safe.</summary>
/// <remarks>A workflow with a running turn or a permit has an event, which its lane counts.</remarks>
internal sealed class StepBacklog
{
    private volatile int _count;

    /// <summary>Also protects the <see cref="StepQueues"/>.</summary>
    public Lock Lock { get; } = new();

    /// <summary>The workflows with tickets or a running turn. Requires the lock.</summary>
    public Dictionary<(FunctionAddress, string), WaitingWorkflow> Workflows => field ??= [];

    /// <summary>Number of waiting workflows of all functions.</summary>
    public int Count => _count;

    private static Comparer<StepTicket> ByAge =>
        field ??= Comparer<StepTicket>.Create(
            (a, b) =>
                a.SinceMs == b.SinceMs
                    ? string.CompareOrdinal(a.Workflow.Id, b.Workflow.Id)
                    : a.SinceMs.CompareTo(b.SinceMs)
        );

    private Dictionary<FunctionAddress, Dictionary<string, SortedSet<StepTicket>>> Functions =>
        field ??= [];

    /// <summary>Counts a workflow again after a change. Requires the lock.</summary>
    public void Update(WaitingWorkflow workflow)
    {
        var ticket =
            workflow is { Signal: null, Tickets: [var first, ..] }
            && workflow.Tickets.TrueForAll(one => one.Permit is null)
                ? first
                : null;
        if (ticket == workflow.Counted)
        {
            return;
        }

        var keys = Functions[workflow.Function] =
            Functions.GetValueOrDefault(workflow.Function) ?? [];
        if (workflow.Counted is { } former)
        {
            var key = former.Queue.Key ?? "";
            keys[key].Remove(former);
            _count--;
            if (keys[key].Count == 0)
            {
                keys.Remove(key);
            }
        }

        workflow.Counted = ticket;
        if (ticket is not null)
        {
            var key = ticket.Queue.Key ?? "";
            keys[key] = keys.GetValueOrDefault(key) ?? new(ByAge);
            keys[key].Add(ticket);
            _count++;
        }
        else if (keys.Count == 0)
        {
            Functions.Remove(workflow.Function);
        }
    }

    public int CountOf(FunctionAddress function, string key)
    {
        if (_count == 0)
        {
            return 0;
        }

        using var locked = Lock.EnterScope();
        return Functions.GetValueOrDefault(function)?.GetValueOrDefault(key)?.Count ?? 0;
    }

    /// <summary>Returns the waiting workflows of a function, with one item per key.</summary>
    public List<WaitingGroup> Describe(FunctionAddress function)
    {
        if (_count == 0)
        {
            return [];
        }

        using var locked = Lock.EnterScope();
        return
        [
            .. from key in Functions.GetValueOrDefault(function) ?? []
            let oldest = key.Value.Min!
            select new WaitingGroup(oldest.Queue.Key, key.Value.Count, oldest.SinceMs, oldest.Wait),
        ];
    }

    public bool Contains(FunctionAddress function, string id)
    {
        using var locked = Lock.EnterScope();
        return Workflows.ContainsKey((function, id));
    }

    /// <summary>Returns the wait that a stored check stands for. Null if the check is outdated.</summary>
    public FlowWait? Explain(FunctionAddress function, string id, long checkMs)
    {
        using var locked = Lock.EnterScope();
        return
            Workflows.TryGetValue((function, id), out var workflow) && workflow.CheckMs == checkMs
            ? workflow.Counted?.Wait
            : null;
    }
}
