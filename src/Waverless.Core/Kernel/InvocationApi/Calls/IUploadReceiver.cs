using System.IO.Pipelines;
using Waverless.Apps;

namespace Waverless.Invocations;

/// <summary>Takes the calls of functions with <c>split</c>, on the node that has received them.</summary>
internal interface IUploadReceiver : IPlugin
{
    ValueTask<InvocationResult> ReceiveAsync(InvocationRequest request, CancellationToken ct);
}

/// <summary>The body of an upload, or one file of its form.</summary>
/// <param name="Name">Name of the form's field. Null for a whole body.</param>
/// <param name="Content">The bytes, which can be read until the next file is requested.</param>
/// <param name="ContentType">The stated content type. Null if there is none.</param>
/// <param name="ContentEncoding">The compression of the bytes. Null if the sender has stated none.</param>
internal sealed record UploadedFile(
    string? Name,
    Stream Content,
    string? ContentType,
    string? ContentEncoding = null
)
{
    public static UploadedFile Of(in Payload body)
    {
        var reader = body.Reader ?? PipeReader.Create(body.Bytes);
        return new(null, reader.AsStream(leaveOpen: true), body.ContentType);
    }

    public static bool IsForm(string? contentType) =>
        contentType?.StartsWith("multipart/", StringComparison.OrdinalIgnoreCase) == true;
}
