using Waverless.Apps;

namespace Waverless.Invocations;

/// <summary>Takes the calls of functions with <c>split</c>, on the node that has received them.</summary>
internal interface IUploadReceiver : IPlugin
{
    ValueTask<InvocationResult> ReceiveAsync(InvocationRequest request, CancellationToken ct);
}
