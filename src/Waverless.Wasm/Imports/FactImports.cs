using Waverless.Invocations;
using Waverless.Wasm.Http;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Platform;
using Waverless.Wasm.Settings;

namespace Waverless.Wasm.Imports;

/// <summary>Imported functions that describe the invocation, its settings and its resources.</summary>
internal static class FactImports
{
    private const int Invocation = 0;
    private const int LatestCall = -1;

    internal static long GetField(ref ImportCall call)
    {
        var (subject, tag, result) = (SubjectOf(ref call), (Field)call.I32(), call.Result);
        return call.Return(
            (subject, tag) switch
            {
                (_, Field.Headers) => result.Pairs(HeadersOf(subject)),
                (GuestContext guest, _) => WriteOfInvocation(result, guest, tag),
                (InvocationResult { IsCompleted: true } called, Field.Status) => result.Number(
                    called.HttpStatus
                ),
                (InvocationResult called, Field.ContentType) => result.Text(called.ContentType),
                (InvocationResult called, Field.RetryAfterMs) => result.Number(
                    called.Throttle?.DelayMs
                ),
                (GuestBlobReader reader, Field.Length) => result.Number(reader.Blob.Length),
                (GuestBlobReader reader, Field.Revision) => result.Number((long)reader.Blob.Number),
                (GuestBlobReader reader, Field.ContentType) => result.Text(reader.Blob.ContentType),
                (GuestBlobReader reader, Field.FileName) => result.Text(reader.Blob.FileName),
                (GuestLock held, Field.Epoch) => result.Number(held.Token.Incarnation),
                (GuestLock held, Field.Revision) => result.Number((long)held.Token.Number),
                (ImportRequest request, Field.Status) => result.Number(request.Response.Status),
                _ => false,
            }
        );
    }

    internal static long GetHeader(ref ImportCall call)
    {
        var (subject, wanted) = (SubjectOf(ref call), call.Text());
        var isFound = false;
        foreach (var (name, value) in HeadersOf(subject) ?? [])
        {
            if (name.Equals(wanted, StringComparison.OrdinalIgnoreCase))
            {
                call.Result.Text(isFound ? ", " : null);
                isFound = call.Result.Text(value);
            }
        }

        return call.Return(isFound);
    }

    internal static long GetConfig(ref ImportCall call) =>
        call.Return(GuestConfig.Get(call.Guest, call.Text()));

    internal static long GetSecret(ref ImportCall call) =>
        call.Return(GuestFacts.SecretOf(call.Guest, call.Text()));

    private static object? SubjectOf(ref ImportCall call) =>
        call.I32() switch
        {
            Invocation => call.Guest,
            LatestCall => call.Guest.States.Find<GuestCalls>()?.Latest,
            var handle => call.Handles.Get<object>(handle, "blob, lock or request"),
        };

    private static IEnumerable<KeyValuePair<string, string>>? HeadersOf(object? subject) =>
        subject switch
        {
            GuestContext guest => RequestOf(guest)?.Headers,
            InvocationResult { IsCompleted: true } called => called.HttpHeaders,
            ImportRequest request => CallImports.HeadersOf(request.Response),
            _ => null,
        };

    private static GuestRequest? RequestOf(GuestContext guest) =>
        GuestRequest.Of(guest) is { IsHttp: true } request ? request : null;

    private static bool WriteOfInvocation(ImportResult result, GuestContext guest, Field tag) =>
        tag switch
        {
            Field.App => result.Text(guest.Call.Address.App),
            Field.Function => result.Text(guest.Call.Address.Function),
            Field.Invocation => result.Text(GuestFacts.IdOf(guest)),
            Field.Trigger when !guest.Call.IsBatch => result.Number((int)guest.Call.Trigger),
            Field.Attempt when !guest.Call.IsBatch => result.Number(guest.Call.Attempt),
            Field.Priority => result.Number(GuestFacts.PriorityOf(guest)),
            Field.PartitionKey => result.Text(CallKey.TextOf(guest.Call)),
            Field.FairnessKey => result.Text(guest.Call.FairnessKey),
            Field.Traceparent => result.Text(guest.Call.Trace.OrCurrentSpan().ToTraceParent()),
            Field.Tracestate => result.Text(guest.Call.Trace.OrCurrentSpan().State),
            Field.ContentType => result.Text(
                guest.Call.Payload.ContentType ?? RequestOf(guest)?.FindHeader("Content-Type")
            ),
            Field.Length => result.Number(GuestInput.Of(guest).Length),
            Field.Method => result.Text(RequestOf(guest)?.Method),
            Field.Path => RequestOf(guest) is { } request
                && result.Text(request.BasePath + request.Path),
            Field.Subpath => result.Text(RequestOf(guest)?.Path),
            Field.Query => result.Text(RequestOf(guest)?.Query),
            Field.User => result.Text(GuestFacts.UserOf(guest)),
            Field.Claims => result.Pairs(GuestFacts.ClaimsOf(guest)),
            Field.Events => EventImports.WriteAll(result, guest.Call.Events),
            _ => GuestEvents.Current(guest) is { } item
                && EventImports.WriteValue(result, item, tag),
        };
}
