using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Net.Http.Headers;
using Waverless.Invocations;

namespace Waverless.AspNetCore.Functions;

/// <summary>Reads the body of a request to a function that splits, as one file or as a form.</summary>
internal static class UploadedFiles
{
    private const int BufferBytes = 64 << 10;

    /// <param name="request">The request.</param>
    /// <param name="payload">The body, which is already decompressed.</param>
    /// <param name="ct">Cancels the reading of the headers between the files.</param>
    public static async IAsyncEnumerable<UploadedFile> ReadAsync(
        HttpRequest request,
        Payload payload,
        [EnumeratorCancellation] CancellationToken ct = default
    )
    {
        var body = UploadedFile.Of(payload);
        if (!UploadedFile.IsForm(body.ContentType))
        {
            var isDecoded = request.Headers.ContentEncoding.Count > 0;
            yield return isDecoded ? body with { ContentEncoding = "identity" } : body;
            yield break;
        }

        var reader = new MultipartReader(BoundaryOf(body.ContentType), body.Content, BufferBytes);
        var section =
            await reader.ReadNextSectionAsync(ct) ?? throw Refuse("The form has no file. Add one.");
        for (; section is not null; section = await reader.ReadNextSectionAsync(ct))
        {
            yield return FileOf(section);
        }
    }

    private static string BoundaryOf(string? contentType) =>
        MediaTypeHeaderValue.TryParse(contentType, out var type)
        && HeaderUtilities.RemoveQuotes(type.Boundary).Value is { Length: > 0 and <= 128 } boundary
            ? boundary
            : throw Refuse("The Content-Type of the form has no valid boundary.");

    private static UploadedFile FileOf(MultipartSection section)
    {
        var disposition = section.GetContentDispositionHeader();
        var name = HeaderUtilities.RemoveQuotes(disposition?.Name ?? "").Value;
        if (disposition?.IsFileDisposition() != true || string.IsNullOrEmpty(name))
        {
            throw Refuse(
                $"The field '{name}' of the form is not a named file. Pass parameters in the query."
            );
        }

        var encoding = section.Headers?.GetValueOrDefault(HeaderNames.ContentEncoding);
        return new(name, section.Body, section.ContentType, encoding?.FirstOrDefault());
    }

    private static InvocationRefusedException Refuse(string error) =>
        new(InvocationStatus.BadPayload, error);
}
