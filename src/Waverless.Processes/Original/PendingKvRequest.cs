using Google.Protobuf;
using Waverless.Processes.Original.Wire;

namespace Waverless.Processes.Original;

/// <summary>
/// A key-value request from the original Waverless library that the node has not answered yet.
/// </summary>
/// <param name="Task">Id that the library uses to match the answer.</param>
/// <param name="Call">Id of the call that the request belongs to.</param>
/// <param name="Request">The request.</param>
internal sealed record PendingKvRequest(int Task, ulong Call, KvRequest Request)
{
    /// <summary>
    /// Id of the last request that this request was translated to. One request of the original
    /// library can become several requests of the current protocol, and the answer to the last one
    /// completes it.
    /// </summary>
    public ulong LastId { get; set; }

    /// <summary>For a delete request, the values of the key before it was deleted.</summary>
    public IReadOnlyList<ByteString> Old { get; set; } = [];
}
