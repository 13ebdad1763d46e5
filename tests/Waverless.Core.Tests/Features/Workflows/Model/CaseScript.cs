namespace Waverless.Workflows;

internal enum MoveKind
{
    Start,
    Return,

    /// <summary>An attempt fails, and can be retried.</summary>
    Throw,

    /// <summary>An attempt fails permanently.</summary>
    Fail,
    Elapse,
    Raise,
    Cancel,
    Fix,
    Crash,
}

/// <summary>An input from outside for a run or an operation.</summary>
internal sealed record Move(MoveKind Kind, string Target, int Value = 0, string Detail = "")
{
    public override string ToString() => $"{Kind} {Target} {Detail}{Value:#}";
}

/// <summary>The programs and inputs of a case. With one move in each tick, the outcome is unique.</summary>
internal sealed class CaseScript
{
    public const string Root = "run";
    public const int TickMs = 1_000;
    public const int TicksMax = 400;
    public const int RetryTicks = 3;
    public const int AttemptsMax = 2;

    /// <summary>The programs by the names of their runs.</summary>
    public Dictionary<string, Statement[]> Programs { get; } = [];

    public List<Move> Moves { get; } = [];

    /// <summary>The outcomes of the steps and calls that take no time.</summary>
    public Dictionary<string, Move> Immediate { get; } = [];

    /// <summary>The times at which waits elapse, and at which ended children respond.</summary>
    public Dictionary<string, int> DueMs { get; } = [];
}
