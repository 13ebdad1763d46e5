using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Jobs;

namespace Waverless.Runtime.Managed.Rules;

/// <summary>How a .NET function exchanges values with a caller that is code, not an HTTP client.</summary>
internal interface ICallConvention
{
    /// <inheritdoc cref="ITypedApp.ReturnsNull"/>
    bool ReturnsNull { get; }

    /// <summary>Returns the input's member that gets the sender's key if it is missing, or null.</summary>
    PartitionKeyPlace? FindKeyMember(Invocation call);

    /// <summary>Returns whether simple parameters are members of the payload instead of a query.</summary>
    bool HasParametersInPayload(Invocation call);

    /// <summary>Returns whether the caller gets the content of a blob, because it cannot stream it.</summary>
    bool NeedsBlobContent(Invocation call);
}

internal sealed class CallConvention : ICallConvention
{
    public bool ReturnsNull => true;

    public PartitionKeyPlace? FindKeyMember(Invocation call) =>
        call.PartitionKey is null ? null : call.Function.PartitionBy?.Member;

    public bool HasParametersInPayload(Invocation call) =>
        BatchInput.ReadTrigger(call) is TriggerKind.Host or TriggerKind.Rpc or TriggerKind.Message;

    public bool NeedsBlobContent(Invocation call) =>
        call.Trigger == TriggerKind.Rpc || JobTag.Of(call.Event) is not null;
}
