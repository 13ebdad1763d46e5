using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Jobs;

namespace Waverless.Runtime.Managed.Rules;

/// <summary>How a .NET function exchanges values with a caller that is code, not an HTTP client.</summary>
internal static class CallConvention
{
    /// <summary>Returns the input's member that gets the sender's key if it is missing, or null.</summary>
    public static PartitionKeyPlace? FindKeyMember(Invocation call) =>
        call.PartitionKey is null ? null : call.Function.PartitionBy?.Member;

    /// <summary>Returns whether simple parameters are members of the payload instead of a query.</summary>
    public static bool HasParametersInPayload(Invocation call) =>
        BatchInput.Of(call).Trigger is TriggerKind.Host or TriggerKind.Rpc or TriggerKind.Message;

    /// <summary>Returns whether the caller gets the content of a blob, because it cannot stream it.</summary>
    public static bool NeedsBlobContent(Invocation call) =>
        call.Trigger == TriggerKind.Rpc || JobTag.Of(call.Event) is not null;
}
