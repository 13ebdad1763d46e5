using System.Text;
using System.Text.Unicode;
using Waverless.Wasm.Outbound;
using Waverless.Wasm.Platform;

namespace Waverless.Wasm.Imports;

/// <summary>Imported functions that call other functions and HTTP servers.</summary>
internal static class CallImports
{
    internal static long Call(ref ImportCall call)
    {
        var function = call.Text();
        var payload = call.Bytes();
        var options = call.Options(Field.IdempotencyKey, Field.PartitionKey);
        var result = GuestCalls.Call(
            call.Guest,
            function,
            payload,
            options.Text(Field.IdempotencyKey),
            options.Text(Field.PartitionKey)
        );
        return result.IsCompleted
            ? call.Return(call.Result.Bytes(result.Body))
            : call.Fail(GuestCalls.FailureOf(result));
    }

    internal static long OpenHttp(ref ImportCall call)
    {
        var (method, url) = (call.Text(), call.Text());
        var options = call.Options(Field.Headers, Field.TimeoutMs);
        var request = new OutboundRequest(method, url)
        {
            Headers = options
                .Pairs(Field.Headers)
                .ConvertAll(header => KeyValuePair.Create(header.Key, ToLatin1(header.Value))),
            Timeout = options.Number(Field.TimeoutMs) is { } ms
                ? GuestArguments.Duration(ms, "timeout", least: 1)
                : null,
            FollowsRedirects = true,
        };
        return call.Handles.WithRoom().Add(new ImportRequest(call.Guest, request));
    }

    internal static long SendHttp(ref ImportCall call) =>
        call.Handles.Get<ImportRequest>(call.I32(), "outbound request").Send(call.Bytes());

    /// <summary>Decodes the headers of a response. Values that are not UTF-8 count as Latin-1.</summary>
    internal static IEnumerable<KeyValuePair<string, string>> HeadersOf(
        OutboundResponse response
    ) =>
        from header in response.Headers
        let bytes = Encoding.Latin1.GetBytes(header.Value)
        select Utf8.IsValid(bytes) ? new(header.Key, Encoding.UTF8.GetString(bytes)) : header;

    // The client takes one character for each byte.
    private static string ToLatin1(string value) =>
        Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(value));
}
