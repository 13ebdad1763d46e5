namespace Waverless.Workflows;

internal enum StatementKind
{
    Step,
    InterruptibleStep,
    Call,
    Child,
    Sleep,
    Wait,
    Write,
    StartDetached,
    If,
    Loop,

    /// <summary>Repeats a step until it succeeds, and swallows each exception.</summary>
    EndlessRetry,
    WhenAll,
    WhenAny,
    Unawaited,
    Race,
    RaceForResult,
    CatchAll,
    CatchCancellation,
    CatchFailure,
    Finally,
    Cleanup,
    OnFailure,
    Rethrow,

    /// <summary>Throws an exception that the workflow has declared.</summary>
    Fail,
    Bug,
}

/// <summary>A statement of a generated workflow.</summary>
internal sealed record Statement(StatementKind Kind, int Number, Statement[][] Blocks)
{
    public static readonly string[] EventNames = ["a", "b"];

    public bool IsStep => Kind is StatementKind.Step or StatementKind.InterruptibleStep;

    public bool IsWait => Kind is StatementKind.Sleep or StatementKind.Wait;

    public string EventName => EventNames[Number % EventNames.Length];

    /// <summary>The operation's entry in <see cref="Workflow.RefusedSteps"/>.</summary>
    public string RefusedName =>
        Kind switch
        {
            StatementKind.Call => "call of 'app/work'",
            StatementKind.Child => "call of 'app/flow'",
            StatementKind.Sleep => "pause",
            StatementKind.Wait => $"wait for the event '{EventName}'",
            _ => IsStep ? $"step '{Number}'" : "write",
        };

    public static string Format(Statement[] block) =>
        $"{{ {string.Join("; ", block.AsEnumerable())} }}";

    public override string ToString() =>
        string.Join(' ', Blocks.Select(Format).Prepend($"{Kind}{Number}"));
}
