namespace Waverless.Repartitioning;

/// <summary>The state of an app's repartitioning, as operators see it.</summary>
/// <param name="App">Name of the app.</param>
/// <param name="Step">The current step.</param>
/// <param name="IsBlocking">Whether this node's version of the app cannot run in the stored layout.</param>
internal sealed record LayoutChange(string App, LayoutStep Step, bool IsBlocking)
{
    public string Text =>
        $"App '{App}' is being repartitioned: "
        + Step switch
        {
            LayoutStep.None => "waiting until all hosts run the same version.",
            LayoutStep.Prepare => "waiting until the owners of all partitions run this version.",
            LayoutStep.Copy => "copying its data.",
            LayoutStep.Clean => "deleting the data from its former partitions.",
            LayoutStep.Undo => "deleting the copies of a cancelled change.",
            _ => "switching to the new partitions.",
        }
        + (IsBlocking ? " The app is paused, because this version has other partition keys." : "")
        + (
            IsBlocking && Step == LayoutStep.None ? " Stop the hosts that run another version." : ""
        );
}
