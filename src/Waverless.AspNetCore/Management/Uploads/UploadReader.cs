using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Net.Http.Headers;
using Waverless.Apps;
using Waverless.AspNetCore.Functions;
using Waverless.AspNetCore.Problems;
using Waverless.Binary;

namespace Waverless.AspNetCore.Management;

/// <summary>
/// Reads an upload in the format <c>multipart/form-data</c>. Each part is one app: the field name
/// is the app's name, and the content is the zip archive. The whole upload is read and checked
/// before the first app is deployed.
/// </summary>
internal sealed class UploadReader(long bytesMax, PackageLimits limits)
{
    public const int AppsMax = 64;
    private const int HeadersMax = 16;
    private const int HeaderBytesMax = 8 << 10;
    private const int BoundaryCharsMax = 200;

    /// <summary>Reads and checks the packages in an upload.</summary>
    /// <exception cref="UploadException">
    /// The request is not a valid upload, or it is too large.
    /// </exception>
    /// <exception cref="AppRejectedException">A part is not a valid package.</exception>
    public async Task<IReadOnlyList<AppPackage>> ReadAsync(
        HttpRequest request,
        CancellationToken ct
    )
    {
        var boundary = BoundaryOf(request);
        if (request.ContentLength > bytesMax)
        {
            throw UploadException.TooLarge(bytesMax);
        }

        var reader = new MultipartReader(
            boundary,
            new BoundedStream(ClientBody.OpenStream(request.HttpContext), bytesMax)
        )
        {
            HeadersCountLimit = HeadersMax,
            HeadersLengthLimit = HeaderBytesMax,
        };
        try
        {
            return await ReadPartsAsync(reader, ct);
        }
        catch (Exception broken) when (broken is IOException or InvalidDataException)
        {
            throw UploadException.Invalid(
                $"The multipart body cannot be read: {broken.Message}",
                broken
            );
        }
    }

    private async Task<IReadOnlyList<AppPackage>> ReadPartsAsync(
        MultipartReader reader,
        CancellationToken ct
    )
    {
        var packages = new List<AppPackage>();
        var names = new HashSet<string>(StringComparer.Ordinal);
        while (await reader.ReadNextSectionAsync(ct) is { } section)
        {
            var name = NameOf(section);
            if (!names.Add(name) || names.Count > AppsMax)
            {
                throw UploadException.Invalid(
                    $"The upload contains the part '{name}' twice or has more than {AppsMax} parts."
                );
            }

            packages.Add(await AppPackageReader.FromZipAsync(section.Body, name, limits, ct));
        }

        return packages.Count > 0
            ? packages
            : throw UploadException.Invalid(
                "The upload is empty; expected one part per app: field name = app, body = zip."
            );
    }

    public static string BoundaryOf(HttpRequest request, string field = "APP=@FILE.zip")
    {
        if (
            !MediaTypeHeaderValue.TryParse(request.ContentType, out var type)
            || !type.MediaType.Equals("multipart/form-data", StringComparison.OrdinalIgnoreCase)
        )
        {
            throw new UploadException(
                new Problem(
                    StatusTable.NotMultipart,
                    $"The content type is '{request.ContentType}'; expected multipart/form-data, "
                        + $"as 'curl -F {field}' sends it."
                )
            );
        }

        var boundary = HeaderUtilities.RemoveQuotes(type.Boundary);
        return boundary.Length is > 0 and <= BoundaryCharsMax
            ? boundary.ToString()
            : throw UploadException.Invalid(
                $"The content type has no boundary of 1 to {BoundaryCharsMax} characters."
            );
    }

    private static string NameOf(MultipartSection section)
    {
        if (
            ContentDispositionHeaderValue.TryParse(section.ContentDisposition, out var disposition)
            && HeaderUtilities.RemoveQuotes(disposition.Name) is { Length: > 0 } name
        )
        {
            return name.ToString();
        }

        throw UploadException.Invalid(
            $"A part has the Content-Disposition '{section.ContentDisposition}'; "
                + "expected form-data with the app's name."
        );
    }
}

/// <summary>Reads another stream up to a maximum number of bytes.</summary>
internal sealed class BoundedStream(Stream inner, long bytesMax) : ReadStream
{
    private long _read;

    /// <summary>Reads data from the inner stream.</summary>
    /// <exception cref="UploadException">The stream is longer than the maximum.</exception>
    public override async ValueTask<int> ReadAsync(
        Memory<byte> buffer,
        CancellationToken cancellationToken = default
    )
    {
        var count = await inner.ReadAsync(buffer, cancellationToken);
        _read += count;
        return _read <= bytesMax ? count : throw UploadException.TooLarge(bytesMax);
    }
}
