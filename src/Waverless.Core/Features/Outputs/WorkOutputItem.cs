namespace Waverless.Outputs;

/// <summary>Kind of a <see cref="WorkOutputItem"/>.</summary>
public enum WorkOutputKind
{
    /// <summary>The job or workflow has appended the text.</summary>
    Data,

    /// <summary>An attempt is replaced. Drop the earlier items of the step, or all for step 0.</summary>
    Reset,

    /// <summary>
    /// The work has ended. The text is <c>succeeded</c>, <c>failed</c>, <c>cancelled</c> or
    /// <c>terminated</c>.
    /// </summary>
    End,
}

/// <summary>One item in the output of a job or workflow. Immutable.</summary>
public sealed class WorkOutputItem
{
    internal WorkOutputItem(OutputCursor at, WorkOutputKind kind, long step, string text) =>
        (At, Kind, Step, Text) = (at, kind, step, text);

    /// <summary>Opaque position of the item. A reader on any host can resume after it.</summary>
    public string Id => At.ToString();

    /// <summary>Kind of the item.</summary>
    public WorkOutputKind Kind { get; }

    /// <summary>Number of the workflow's step. 0 if the item concerns the whole job or workflow.</summary>
    public long Step { get; }

    /// <summary>The appended text or JSON, or the final state. Empty for a reset.</summary>
    public string Text { get; }

    internal OutputCursor At { get; }
}
