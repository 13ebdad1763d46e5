namespace Waverless.Workflows;

/// <summary>What a workflow declares about its code.</summary>
/// <param name="Failures">Types of the exceptions that fail a run.</param>
/// <param name="AwaitsLibraries">Whether the code needs a <see cref="PoolDiversion"/>.</param>
internal sealed record WorkflowSettings(Type[] Failures, bool AwaitsLibraries)
{
    public static WorkflowSettings Default { get; } = new([typeof(StepFailedException)], false);

    /// <summary>Returns whether an exception fails a run. Any other exception is a bug.</summary>
    public bool Expects(Exception thrown) =>
        Array.Exists(Failures, type => type.IsInstanceOfType(thrown))
        || (thrown is AggregateException { InnerExceptions: [_, ..] inner } && inner.All(Expects));
}
