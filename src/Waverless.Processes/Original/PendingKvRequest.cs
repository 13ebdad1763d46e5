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
    /// Id of the last translated request. A request from the original library can be translated
    /// into several requests of the current protocol. The response to the last of them completes
    /// the original request.
    /// </summary>
    public ulong LastId { get; set; }

    /// <summary>For a delete request, the values of the key before it was deleted.</summary>
    public IReadOnlyList<ByteString> Old { get; set; } = [];
}
