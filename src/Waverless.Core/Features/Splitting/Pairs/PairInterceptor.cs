using System.Buffers;
using System.IO.Pipelines;
using System.Text.Json;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Serialization;

namespace Waverless.Splitting.Pairs;

/// <summary>
/// Groups the shares of functions outside the host's code, turns their JSON into lines, and runs their
/// combiners. .NET functions bind their pairs themselves, and get a <see cref="PairScope"/>.
/// </summary>
internal sealed class PairInterceptor(IScratchFiles scratch) : IRunInterceptor
{
    private const string Expected =
        "Return an object, an array of [key, value] pairs, an array of lines, or text.";

    public bool AppliesTo(DeployedFunction function) => function.Manifest.IsStage;

    public ValueTask<InvocationResult> InvokeAsync(RunChain rest, CancellationToken ct)
    {
        var call = rest.Run.Call;
        var app = rest.Run.Function.App.Manifest;

        // In a run that an earlier release has begun, all parts must pass their JSON on unchanged.
        var next = rest.Run.Find<StageTask>() is { Format: RunFormat.Files }
            ? StageRules.ReceiverOf(app.Functions, call.Function.Name)
            : null;
        if (app.IsManaged)
        {
            return InvokeManagedAsync(rest, next, ct);
        }

        return call.Event is { } task
            ? InvokeGuestAsync(rest, task, next, ct)
            : rest.InvokeAsync(ct);
    }

    private static bool IsJson(in InvocationResult result) =>
        HasJsonType(result) && !result.Body.IsEmpty;

    private static bool HasJsonType(in InvocationResult result) =>
        result is { IsCompleted: true, HttpStatus: < 400, ContentType: { } type }
        && JsonSyntax.IsJsonType(type);

    /// <summary>Converts a JSON response to lines.</summary>
    /// <param name="call">The function that has responded.</param>
    /// <param name="result">Its response.</param>
    /// <param name="isGathered">Whether another function receives the response.</param>
    /// <param name="keepsTypes">Whether that function receives groups.</param>
    private static InvocationResult ToLines(
        Invocation call,
        InvocationResult result,
        bool isGathered,
        bool keepsTypes
    )
    {
        try
        {
            return JsonPairs.ToLines(result.Body, keepsTypes) switch
            {
                { } lines => result with { Body = lines, ContentType = PairLine.MediaType },
                null when isGathered => throw new FormatException("It is a number or a boolean."),
                null => result,
            };
        }
        catch (Exception failure) when (failure is FormatException or JsonException)
        {
            throw PairLine.Refuse(
                $"The JSON that '{call.Address}' returned has no pairs. {failure.Message} {Expected}"
            );
        }
    }

    private async ValueTask<InvocationResult> InvokeManagedAsync(
        RunChain rest,
        FunctionManifest? next,
        CancellationToken ct
    )
    {
        using var scope = new PairScope(rest.Run, scratch);
        var result = await rest.InvokeAsync(ct);
        return next is not null && HasJsonType(result)
            ? throw PairLine.Refuse(
                $"'{rest.Run.Call.Address}' returned JSON, which '{next.Name}' would receive as one text "
                    + "without keys. Return a dictionary, a sequence of (key, value) tuples, or lines."
            )
            : result;
    }

    private async ValueTask<InvocationResult> InvokeGuestAsync(
        RunChain rest,
        EventRecord task,
        FunctionManifest? next,
        CancellationToken ct
    )
    {
        var call = rest.Run.Call;
        var isGrouped = call.Function.Gather is { IsGrouped: true };
        if (isGrouped)
        {
            await PresentGroupsAsync(call, task, task.Body, ct);
        }

        if (next?.Gather is { Combiner: not null })
        {
            // The combiner receives the whole response.
            call.Sink = null;
        }

        var result = await rest.InvokeAsync(ct);
        if (IsJson(result) && (isGrouped || next is not null))
        {
            var keepsTypes = next?.Gather is { IsGrouped: true } or { Combiner: not null };
            result = ToLines(call, result, isGathered: next is not null, keepsTypes);
        }

        return
            next?.Gather is { Combiner: not null } gather
            && result is { IsCompleted: true, HttpStatus: < 400, Body.IsEmpty: false }
            ? await CombineAsync(rest.Host, task, gather, result, ct)
            : result;
    }

    /// <summary>Runs the combiner within the function's run, with its deadline and permissions.</summary>
    private async ValueTask<InvocationResult> CombineAsync(
        InvocationHost host,
        EventRecord task,
        FunctionGather gather,
        InvocationResult response,
        CancellationToken ct
    )
    {
        var app = host.Run.Function.App;
        var combiner = app.Functions[gather.Combiner!];
        var call = host.Run.Call.For(
            combiner,
            combiner.Manifest with
            {
                Gather = gather with { IsGrouped = true },
            }
        );
        await PresentGroupsAsync(call, task, response.Body, ct);
        var result = await app.Loaded.InvokeAsync(call, host, ct);
        return IsJson(result) ? ToLines(call, result, isGathered: true, gather.IsGrouped) : result;
    }

    // Reads from memory complete at once, so a synchronous runtime stays on its thread.
    private async ValueTask PresentGroupsAsync(
        Invocation call,
        EventRecord task,
        ReadOnlyMemory<byte> lines,
        CancellationToken ct
    )
    {
        await using var input = PipeReader.Create(new ReadOnlySequence<byte>(lines)).AsStream();
        using var share = await GroupedShare.ReadAsync(
            input,
            scratch,
            GroupedShare.MemoryBytesMax,
            ct
        );
        try
        {
            var parameters = task.Payload[..^task.Body.Length];
            call.Present(
                task with
                {
                    Payload = (byte[])[.. parameters.Span, .. JsonPairs.ToGroups(share)],
                }
            );
        }
        catch (Exception failure) when (PairFields.IsUnreadable(failure))
        {
            throw PairLine.Refuse(
                $"The lines for '{call.Address}' cannot be grouped. {failure.Message} Return text as keys."
            );
        }
    }
}
