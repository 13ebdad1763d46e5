using Waverless.Apps;

namespace Waverless.Workflows;

/// <summary>Describes workflows to the kernel.</summary>
internal static class WorkflowTraits
{
    public static FunctionTraits Value =>
        new()
        {
            HasCheckpoints = true,
            HasReceivers = true,
            LoadsContext = true,
            CallsUndeclared = true,
            CompletesEvents = true,
            StoresTriggerKey = true,
        };
}
