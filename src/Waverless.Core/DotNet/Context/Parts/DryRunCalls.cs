using Waverless.Invocations;

namespace Waverless.Runtime;

/// <summary>Keeps a dry run from calling functions through an injected service.</summary>
internal sealed class DryRunCalls : ICallerCheck
{
    public void DemandCall()
    {
        if (InvocationResources.Running is { Call.IsDryRun: true, Gate.IsClosed: false } dry)
        {
            throw CommitPreview.Forbidden(dry.Address, "calls another function");
        }
    }
}
