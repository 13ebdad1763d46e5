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

    public string Function => $"{App}/flow";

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

    public OrderPart Order(string name) => Workflow(name, depth: 0, isBooked: true);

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
            < 14 when depth < 2 => Child(name, depth, isBooked) with { Form = Form() },
            < 18 when depth < 2 => Child(name, depth, isBooked: false) with
            {
                Form = Form(),
                Fallback = Effect($"{name}.courier", isBooked: false) with
                {
                    Kind = PartKind.Step,
                    HasGuid = false,
                },
                IsRethrown = random.Next(5) == 0,
            },
            > 33 when hasBranches => Parallel(name, depth, isBooked),
            _ => Effect(name, isBooked) with { Form = Form() },
        };

    private UndoForm Form() => (UndoForm)Math.Max(0, random.Next(-1, 3));

    private OrderPart Parallel(string name, int depth, bool isBooked)
    {
        OrderPart[] branches =
        [
            Effect($"{name}a", isBooked) with
            {
                DurationMs = 0,
            },
            Effect($"{name}b", isBooked) with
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
