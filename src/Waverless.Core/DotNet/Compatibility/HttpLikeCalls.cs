using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Runtime.Managed.Rules;

namespace Waverless.Compatibility;

/// <summary>Without <see cref="Behaviors.StrictCalls"/>, code is treated like an HTTP client.</summary>
internal sealed class HttpLikeCalls : ICallConvention
{
    public bool ReturnsNull => false;

    public PartitionKeyPlace? FindKeyMember(Invocation call) => null;

    public bool HasParametersInPayload(Invocation call) => false;

    public bool NeedsBlobContent(Invocation call) => false;
}
