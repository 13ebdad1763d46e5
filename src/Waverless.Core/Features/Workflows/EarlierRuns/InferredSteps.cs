namespace Waverless.Workflows;

/// <summary>The members of open steps that only <see cref="InferredRun"/> needs.</summary>
internal static class InferredSteps
{
    extension(OpenStep step)
    {
        /// <summary>Null without strict cancellation.</summary>
        public StepOrigin? Origin
        {
            get => (StepOrigin?)step.Place;
            set => step.Place = value;
        }
    }

    /// <summary>Returns the step that should receive the named event.</summary>
    /// <remarks>
    /// If several steps are waiting, the newest one wins, because the workflow may have abandoned
    /// the older ones with <c>Task.WhenAny</c>. However, if steps began with no input between them,
    /// the first of these steps wins.
    /// </remarks>
    public static OpenStep? FindWaitingStep(this OpenSteps open, string name) =>
        open
            .All.Where(step => step.Item.Kind == HistoryKind.Wait && step.Item.Name == name)
            .MaxBy(step => step.InputsAtStart);
}
