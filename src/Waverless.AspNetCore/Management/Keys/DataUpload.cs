using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Net.Http.Headers;
using Waverless.Apps;
using Waverless.AspNetCore.Functions;
using Waverless.AspNetCore.Problems;
using Waverless.Kv;
using Waverless.Processes.Original;
using Waverless.Runtime;

namespace Waverless.AspNetCore.Management.Keys;

/// <summary>A key and its values from a multipart form. The name of the first part is the key.</summary>
internal sealed record DataUpload(string App, KvKey Key, KeyValue Value) : IAsyncDisposable
{
    private static readonly int ValueBytesMax = new KvLimits().ValueBytesMax;

    /// <exception cref="UploadException">The form is invalid, or belongs to no single app.</exception>
    public static async Task<DataUpload> ReadAsync(NodeAccess node, HttpRequest request)
    {
        var ct = request.HttpContext.RequestAborted;
        var reader = new MultipartReader(
            UploadReader.BoundaryOf(request, "KEY=@FILE"),
            ClientBody.OpenStream(request.HttpContext)
        );
        KeyValue? first = null;
        try
        {
            var part = await reader.ReadNextSectionAsync(ct);
            var name = HeaderUtilities.UnescapeAsQuotedString(
                part?.GetContentDispositionHeader()?.Name ?? ""
            );
            KvKey key =
                name.Length > 0
                    ? name.ToString()
                    : throw UploadException.Invalid(
                        "The form has no first part with a name; expected the key as its name."
                    );
            var app = FindApp(node.Catalog, key, request.Query["app"].ToString());
            first = await KeyValue.ReadAsync(
                node.Store(app),
                key,
                part!.Body,
                request.ContentLength,
                ct
            );
            if (
                first.IsBlob
                && node.Catalog.Apps.GetValueOrDefault(app)?.Loaded.Traits.Kind
                    != InstanceKind.Managed
            )
            {
                throw new UploadException(
                    new Problem(
                        StatusTable.PayloadTooLarge,
                        $"The value of '{key}' exceeds {ValueBytesMax} bytes, so '{app}' could not read it. "
                            + "Split the data into several keys."
                    )
                );
            }

            var values = await ReadValuesAsync(first, reader, ct);
            var value = first.IsBlob ? first : KeyValue.Of(key, ValueList.Join(values).Memory);
            first = null;
            return new DataUpload(app, key, value);
        }
        catch (Exception broken) when (broken is IOException or InvalidDataException)
        {
            throw UploadException.Invalid(
                $"The multipart body cannot be read: {broken.Message}",
                broken
            );
        }
        finally
        {
            await (first?.DisposeAsync() ?? default);
        }
    }

    /// <summary>Returns the triggers that a write of a key can fire.</summary>
    public static List<TriggerTarget> TriggersOf(CatalogSnapshot catalog, string app, KvKey key)
    {
        var found = new List<TriggerTarget>();
        foreach (var target in catalog.TriggersOn(app).Find(key.Span))
        {
            if (target.Trigger.Kind != KeyTriggerKind.Delete)
            {
                found.Add(target);
            }
        }

        return found;
    }

    public ValueTask DisposeAsync() => Value.DisposeAsync();

    private static async Task<List<ByteString>> ReadValuesAsync(
        KeyValue first,
        MultipartReader reader,
        CancellationToken ct
    )
    {
        List<ByteString> values = [UnsafeByteOperations.UnsafeWrap(first.Bytes)];
        var left = ValueBytesMax - first.Bytes.Length;
        byte[]? buffer = null;
        while (await reader.ReadNextSectionAsync(ct) is { } part)
        {
            buffer ??= GC.AllocateUninitializedArray<byte>(left + 1);
            var length = await part.Body.ReadAtLeastAsync(buffer, buffer.Length, false, ct);
            left -= length;
            if (first.IsBlob || left < 0 || values.Count == ValueList.ValuesMax)
            {
                throw new UploadException(
                    new Problem(
                        StatusTable.PayloadTooLarge,
                        $"A key can have {ValueList.ValuesMax} parts with {ValueBytesMax} bytes in total. "
                            + "Split the data into several keys."
                    )
                );
            }

            values.Add(ByteString.CopyFrom(buffer, 0, length));
        }

        return values;
    }

    private static string FindApp(CatalogSnapshot catalog, KvKey key, string named)
    {
        if (named.Length > 0)
        {
            return catalog.Apps.ContainsKey(named)
                ? named
                : throw new UploadException(
                    new Problem(StatusTable.NotFound, $"There is no app '{named}'.")
                );
        }

        var apps = catalog.Apps.Keys.Where(app => TriggersOf(catalog, app, key).Count > 0).ToList();
        if (apps.Count == 0)
        {
            apps.AddRange(
                from app in catalog.Apps
                where
                    app.Value.Manifest.Functions.Any(function =>
                        function.Kvs.Any(grant =>
                            grant.Pattern.App is null && grant.Pattern.Matches(key.Span)
                        )
                    )
                select app.Key
            );
        }

        var users =
            apps.Count == 0
                ? "no app"
                : $"several apps ({string.Join(", ", apps.Order(StringComparer.Ordinal).Take(5))})";
        return apps is [var only]
            ? only
            : throw UploadException.Invalid(
                $"The key '{key}' is declared by {users}. Select one with '?app=NAME'."
            );
    }
}
