using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime.Managed.Rules;
using Waverless.Serialization;

namespace Waverless.Runtime.Managed;

/// <summary>
/// Produces the bodies that need asynchronous work. Generated code creates its results synchronously, so
/// such a body is added after the handler has returned, and before the commit.
/// </summary>
internal static class LateBody
{
    /// <summary>Serializes a response. Returns no bytes if the body is added later.</summary>
    public static byte[] WriteJson<T>(FunctionContext context, T value, JsonTypeInfo type)
    {
        if (!IsAsync(context, value, type))
        {
            return WebPayload.Write(context, value, type);
        }

        AddJson(context, value, type);
        return [];
    }

    /// <summary>Returns whether the response to a request contains an asynchronous sequence.</summary>
    public static bool IsAsync<T>(FunctionContext context, T value, JsonTypeInfo type) =>
        WebPayload.IsRequest(context)
        && value is not null
        && (
            type.Type == typeof(object)
                ? SensitiveContract.Find(type.Options, value.GetType())
                : type
        )
            is { } actual
        && JsonCodec.Of(actual).HasAsyncSequence;

    public static async Task<ReadOnlyMemory<byte>> CollectAsync(
        FunctionContext context,
        object? value,
        JsonTypeInfo type
    )
    {
        await using var body = new ResponseBody(context, null) { HeldBytesMax = long.MaxValue };
        await JsonSerializer.SerializeAsync(body, value, type, context.NodeToken);
        return body.Result.Body;
    }

    /// <summary>Makes a blob the body, unless the caller can stream the blob or ignores the result.</summary>
    public static bool TryAddBlob(FunctionContext context, KvKey key)
    {
        if (!CallConvention.NeedsBlobContent(context.Call))
        {
            return false;
        }

        context.AddBody = async result =>
        {
            using var blob = await context.OpenBlobReadAsync(key);
            if (blob is null)
            {
                return result with { Head = new(404, []) };
            }

            await using var body = new ResponseBody(context, null);
            await blob.CopyToAsync(body, ct: context.NodeToken);
            return result with
            {
                Body = body.Result.Body,
                ContentType = result.ContentType ?? blob.ContentType ?? "application/octet-stream",
            };
        };
        return true;
    }

    /// <summary>Lets the repetitions of an idempotent call notice that its blob has changed.</summary>
    public static void PinBlob(FunctionContext context, KvKey key)
    {
        if (context.Call.Participant is null)
        {
            return;
        }

        context.AddBody = async result =>
        {
            using var reader = await context.OpenBlobReadAsync(key);
            var revision = reader is null ? BlobBody.Absent : OwnRevision.Stored(reader.Number);
            return result.Head?.Blob is { } blob
                ? (blob with { Revision = revision }).ReplaceIn(result)
                : result;
        };
    }

    // A separate method, so that other responses allocate no closure.
    private static void AddJson(FunctionContext context, object? value, JsonTypeInfo type) =>
        context.AddBody = async result =>
            result with
            {
                Body = await CollectAsync(context, value, type),
            };
}
