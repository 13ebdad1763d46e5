namespace Waverless.Workflows.Orders;

internal enum PartKind
{
    Step,
    Call,
    Wait,
    Workflow,
    Parallel,
}

/// <summary>How the code declares the compensation of a part.</summary>
internal enum UndoForm
{
    Compensable,
    OnFailure,
    OnFailureAfterOutput,
    OnFailureAfterStep,
    OnFailureBefore,

    /// <summary>Directly before the last part of the workflow.</summary>
    OnFailureAtEnd,
}

/// <summary>A workflow, or a part of its code. The name is unique in a case.</summary>
internal sealed record OrderPart(string Name, PartKind Kind)
{
    public string App { get; init; } = "shop";

    /// <summary>The code of a workflow, or parallel branches. Only the last branch can wait.</summary>
    public OrderPart[] Parts { get; init; } = [];

    /// <summary>Whether the key comes from <c>NewGuid</c> instead of <c>IdempotencyKey</c>.</summary>
    public bool HasGuid { get; init; }

    /// <summary>Duration of the effect, which decides the order in which parallel branches end.</summary>
    public int DurationMs { get; init; } = 300;

    public OrderPart? Undo { get; init; }

    public UndoForm Form { get; init; }

    /// <summary>Runs in <c>catch (StepFailedException)</c>. Null if the code has no handler.</summary>
    public OrderPart? Fallback { get; init; }

    public bool IsRethrown { get; init; }

    /// <summary>The accounts that the effect changes by <see cref="Amount"/>.</summary>
    public string[] Accounts { get; init; } = [];

    public int Amount { get; init; } = 1;

    /// <summary>Whether a refund leaves out the accounts without a payment.</summary>
    public bool IsConditional { get; init; }

    public string Function => $"{App}/flow";

    /// <summary>Returns the earlier parts whose compensations the code adds before a part.</summary>
    public IEnumerable<OrderPart> UndoneBefore(OrderPart next) =>
        Parts.Where(part =>
            next == Parts[^1] && part is { Form: UndoForm.OnFailureAtEnd, Undo: not null }
        );

    public IEnumerable<OrderPart> Flatten() =>
        Parts
            .Concat(new[] { Undo, Fallback }.OfType<OrderPart>())
            .SelectMany(part => part.Flatten())
            .Prepend(this);
}

/// <summary>Generates the programs of orders.</summary>
internal sealed class OrderGenerator(Random random, bool hasBranches)
{
    public static readonly string[] Apps = ["shop", "post", "depot", "bank"];

    private bool _hasBareCompensations;

    public OrderPart Order(string name)
    {
        _hasBareCompensations = random.Next(3) > 0;
        return Workflow(name, depth: 0, isBooked: true);
    }

    /// <summary>A workflow's payments are booked only if each ancestor needs and compensates them.</summary>
    private OrderPart Workflow(string name, int depth, bool isBooked)
    {
        var count = random.Next(2, depth == 0 ? 6 : 4);
        var parts = Enumerable
            .Range(1, count)
            .Select(i => Part($"{name}.{i}", depth, isBooked))
            .ToArray();
        return new(name, PartKind.Workflow)
        {
            App = Apps[depth == 2 ? 2 * random.Next(2) : depth],
            // The last step makes a child outlast the branches beside it.
            Parts = [.. parts, new($"{name}.ship", PartKind.Step)],
            Accounts = [.. parts.SelectMany(part => part.Accounts)],
        };
    }

    private OrderPart Part(string name, int depth, bool isBooked) =>
        random.Next(40) switch
        {
            0 => new(name, PartKind.Wait) { Undo = Refund(name, []), Form = UndoForm.OnFailure },
            < 9 => new(name, PartKind.Wait),
            < 14 when depth < 2 => WithForm(Child(name, depth, isBooked)),
            < 18 when depth < 2 => WithForm(Child(name, depth, isBooked: false)) with
            {
                Fallback = Effect($"{name}.courier", isBooked: false) with
                {
                    Kind = PartKind.Step,
                    HasGuid = false,
                },
                IsRethrown = random.Next(5) == 0,
            },
            > 33 when hasBranches => Parallel(name, depth, isBooked),

            // A child would keep the payment if it failed before it had added the compensation.
            _ => WithForm(
                Effect(name, isBooked),
                depth == 0 ? UndoForm.OnFailureAtEnd : UndoForm.OnFailureBefore
            ),
        };

    private OrderPart WithForm(OrderPart part, UndoForm last = UndoForm.OnFailureBefore)
    {
        var form = _hasBareCompensations
            ? (UndoForm)random.Next((int)last + 1)
            : UndoForm.Compensable;
        return part with
        {
            Form = form,
            Undo =
                form == UndoForm.OnFailureBefore && part.Undo is { } undo
                    ? Conditional(undo)
                    : part.Undo,
        };
    }

    private static OrderPart Conditional(OrderPart undo) =>
        undo with
        {
            IsConditional = true,
            Parts = [.. undo.Parts.Select(Conditional)],
        };

    private OrderPart Parallel(string name, int depth, bool isBooked)
    {
        OrderPart[] branches =
        [
            WithForm(Effect($"{name}a", isBooked), UndoForm.OnFailure) with
            {
                DurationMs = 0,
            },
            WithForm(Effect($"{name}b", isBooked), UndoForm.OnFailure) with
            {
                DurationMs = 150,
            },
            random.Next(3) switch
            {
                0 => new($"{name}c", PartKind.Wait),
                1 when depth < 2 => Child($"{name}c", depth, isBooked),
                _ => Effect($"{name}c", isBooked),
            },
        ];
        return new(name, PartKind.Parallel)
        {
            Parts = branches,
            Accounts = [.. branches.SelectMany(part => part.Accounts)],
        };
    }

    private OrderPart Child(string name, int depth, bool isBooked)
    {
        var hasUndo = random.Next(4) > 0;
        var child = Workflow(name, depth + 1, isBooked && hasUndo);
        return child with { Undo = hasUndo ? Refund(name, child.Accounts) : null };
    }

    private OrderPart Effect(string name, bool isBooked)
    {
        var hasUndo = random.Next(3) > 0;
        string[] accounts = isBooked && hasUndo ? [name] : [];
        return StepOrCall(name) with
        {
            Accounts = accounts,
            Undo = hasUndo ? Refund(name, accounts) : null,
        };
    }

    private OrderPart StepOrCall(string name) =>
        new(name, random.Next(3) == 0 ? PartKind.Call : PartKind.Step)
        {
            HasGuid = random.Next(2) == 0,
        };

    private OrderPart Refund(string name, string[] accounts)
    {
        var refund = StepOrCall($"{name}.refund") with { Accounts = accounts, Amount = -1 };
        return random.Next(5) > 0
            ? refund
            : new($"{name}.claim", PartKind.Workflow)
            {
                App = "bank",
                Parts = [new($"{name}.approval", PartKind.Wait), refund],
            };
    }
}
