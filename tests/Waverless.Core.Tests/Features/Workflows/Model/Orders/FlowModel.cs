using static Waverless.Workflows.WorkflowState;

namespace Waverless.Workflows.Orders;

/// <summary>One workflow as the manual describes it. Each advance replays the history.</summary>
internal sealed class FlowModel(OrderModel model, string name, OrderPart program, FlowModel? parent)
{
    private readonly List<Entry> _history = [];
    private readonly List<OrderPart> _undos = [];
    private readonly Dictionary<string, int> _renewals = [];
    private bool _isCancelled;
    private bool _isCompensating;
    private int _retries;

    public string Name => name;

    public OrderPart Program => program;

    public FlowModel? Parent => parent;

    public FlowModel Order => parent?.Order ?? this;

    public IEnumerable<FlowModel> Ancestors => parent?.Ancestors.Prepend(parent) ?? [];

    public WorkflowState State { get; private set; } = Running;

    public HashSet<string> Events { get; } = [];

    public bool IsCleanup { get; private set; }

    /// <summary>Whether a descendant has kept a payment, after a termination or a failed refund.</summary>
    public bool HasLostRefund { get; private set; }

    /// <summary>Whether compensations have run, and each of them has undone a step.</summary>
    public bool IsFullyUndone => _undos.Count > 0 && _undos.All(part => EntryOf(part)!.IsUndone);

    /// <summary>The steps that an operator names as undone. Null if no bare compensation has run.</summary>
    public List<string>? Unnamed =>
        _history.Exists(entry => entry.Undoes is { Form: not UndoForm.Compensable })
            ?
            [
                .. _history
                    .Where(entry =>
                        entry is { IsUndone: true, Part.Form: not UndoForm.Compensable }
                    )
                    .Select(entry => entry.Part.Name),
            ]
            : null;

    private bool KeepsEffects =>
        State == Terminated
        || _history.Exists(entry =>
            entry is { Undoes: not null, State: not Succeeded } || entry.Child?.KeepsEffects == true
        );

    private FlowModel? OpenChild => _history.Find(entry => entry.Child?.State == Running)?.Child;

    /// <summary>Runs the code and then its compensations, until the workflow waits or ends.</summary>
    public void Advance()
    {
        _undos.Clear();
        var outcome = Succeeded;
        foreach (var part in program.Parts.TakeWhile(_ => outcome == Succeeded))
        {
            _undos.AddRange(program.UndoneBefore(part));
            outcome = Run(part);
        }

        _isCompensating = outcome is Failed or Cancelled;
        foreach (var part in _isCompensating ? Enumerable.Reverse(_undos) : [])
        {
            var undo = Perform(part.Undo!, part);
            if (undo.State == Running)
            {
                return;
            }

            var entry = EntryOf(part)!;
            entry.IsUndone =
                (undo.State, entry.State) is (Succeeded, Succeeded) && part.Kind != PartKind.Wait;
            Order.HasLostRefund |= undo.State != Succeeded && parent is not null;
        }

        State = _isCancelled && outcome != Running ? Cancelled : outcome;
    }

    public void Cancel()
    {
        if (State == Running && !_isCompensating)
        {
            _isCancelled = true;
            OpenChild?.Cancel();
        }
    }

    public void Terminate()
    {
        if (State == Running)
        {
            State = Terminated;
            Order.HasLostRefund = true;
            OpenChild?.Terminate();
        }
    }

    /// <summary>Returns the steps that a retry repeats. Null if the workflow is reported.</summary>
    /// <param name="hasNames">Whether an operator has named the undone steps.</param>
    public List<Entry>? Plan(bool hasNames = false)
    {
        var code = _history.FindAll(entry => entry.Undoes is null);
        var undos = _history.FindAll(entry => entry.Undoes is not null);
        var last = code.FindLast(entry => entry.State == Failed);
        if (
            (
                undos.Any(undo => undo.State != Succeeded)
                && model.Applies(OrderRule.FailedCompensation)
            )
            || (Unnamed is not null && !hasNames && model.Applies(OrderRule.UnnamedCompensation))
            || (
                State == Failed
                && undos.Count > 0
                && IsRethrown(last!)
                && !code[^1].IsUndone
                && model.Applies(OrderRule.WorkOfHandler)
            )
            || (
                undos.Count == 0
                && GroupOf(last!) != GroupOf(code[^1])
                && model.Applies(OrderRule.StepsAfterFailure)
            )
        )
        {
            return null;
        }

        var first = code.FindIndex(entry =>
            (entry.IsUndone && model.Applies(OrderRule.UndoneStepIsRepeated))
            || (State == Failed && entry.State == Failed && GroupOf(entry) == GroupOf(code[^1]))
            || (State == Failed && IsRethrown(entry))
        );
        var repeated = code[Math.Max(0, first)..];
        return
            repeated.Exists(entry => entry.Child?.KeepsEffects == true)
            && model.Applies(OrderRule.UnfinishedChild)
            ? null
            : repeated;
    }

    public void Retry(List<Entry> plan)
    {
        foreach (var entry in plan)
        {
            var isRenewed = entry.IsUndone
                ? model.Applies(OrderRule.UndoneStepGetsNewKey)
                : !model.Applies(OrderRule.OtherStepKeepsKey);
            _renewals[entry.Part.Name] =
                _renewals.GetValueOrDefault(entry.Part.Name) + (isRenewed ? 1 : 0);
        }

        foreach (var undo in _history.Where(entry => entry.Undoes is not null))
        {
            _renewals[undo.Part.Name] = _renewals.GetValueOrDefault(undo.Part.Name) + 1;
        }

        _history.RemoveAll(entry => entry.Undoes is not null || plan.Contains(entry));
        _isCancelled = false;
        State = Running;
        if (Events.Count > 0 && !model.Applies(OrderRule.RetryKeepsEvents))
        {
            Events.Clear();
        }

        if (++_retries > 1)
        {
            model.Covered.Add(OrderRule.RepeatedRetry);
        }
    }

    private Entry? EntryOf(OrderPart part) => _history.Find(entry => entry.Part.Name == part.Name);

    private bool IsRethrown(Entry entry) =>
        entry is { State: Failed, Part: { IsRethrown: true, Fallback: { } fallback } }
        && EntryOf(fallback)?.State == Succeeded;

    private string GroupOf(Entry entry) =>
        program.Parts.FirstOrDefault(part => part.Parts.Contains(entry.Part))?.Name
        ?? entry.Part.Name;

    private WorkflowState Run(OrderPart part)
    {
        if (part.Kind == PartKind.Parallel)
        {
            var states = part.Parts.Select(Run).ToList();
            return states.Contains(Running)
                ? Running
                : states.FirstOrDefault(state => state != Succeeded, Succeeded);
        }

        var state = Perform(part).State;
        var isAdded =
            part.Form == UndoForm.OnFailureBefore
            || (state == Succeeded && part.Form != UndoForm.OnFailureAtEnd);
        if (isAdded && part.Undo is not null)
        {
            _undos.Add(part);
        }

        if (state != Failed || part.Fallback is null)
        {
            return state;
        }

        model.Covered.Add(OrderRule.Fallback);
        state = Run(part.Fallback);
        return part.IsRethrown ? Failed : state;
    }

    private Entry Perform(OrderPart part, OrderPart? undoes = null)
    {
        if (EntryOf(part) is not { } entry)
        {
            _history.Add(entry = new(part, undoes));
        }

        if (entry.State != Running)
        {
            return entry;
        }

        var isCancelled = _isCancelled && undoes is null;
        switch (part.Kind)
        {
            case PartKind.Wait when isCancelled:
                entry.State = Cancelled;
                break;
            case PartKind.Wait:
                entry.State = Events.Contains(part.Name) ? Succeeded : Running;
                break;
            case PartKind.Workflow:
                entry.Child ??= model.Start(part, this);
                entry.Child.IsCleanup = IsCleanup || undoes is not null;
                entry.State = entry.Child.State switch
                {
                    Running or Succeeded => entry.Child.State,
                    _ => isCancelled ? Cancelled : Failed,
                };
                break;
            default:
                var key = $"{name} {part.Name} {_renewals.GetValueOrDefault(part.Name)}";
                entry.State = model.Provider.Request(name, part, key) ? Succeeded : Failed;
                break;
        }

        return entry;
    }

    /// <summary>A recorded step. <paramref name="Undoes"/> is null unless it is a compensation.</summary>
    internal sealed record Entry(OrderPart Part, OrderPart? Undoes)
    {
        public WorkflowState State { get; set; } = Running;

        public FlowModel? Child { get; set; }

        public bool IsUndone { get; set; }
    }
}
