using System.Text.Json;
using Waverless.Binary;
using Waverless.Diagnostics;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime.Managed;
using Waverless.Scripts.Languages;
using Waverless.Serialization;
using Waverless.Wasm.Instances;

namespace Waverless.Scripts.Running;

/// <summary>Converts the end of a script's call to a result.</summary>
internal static class ScriptOutcome
{
    /// <summary>Maximum length of a script's error message.</summary>
    /// <remarks>The rest is cut.</remarks>
    public const int MessageCharsMax = 4_096;

    private const int FramesMax = 10;

    public static string Shorten(string text, int charsMax = MessageCharsMax) =>
        text.Length <= charsMax
            ? text
            : $"{text.AsSpan(0, char.IsHighSurrogate(text[charsMax - 1]) ? charsMax - 1 : charsMax)}...";

    /// <summary>Returns whether a failure concerns only one event of a batch.</summary>
    public static bool IsCausedByScript(InvocationStatus status) =>
        status
            is InvocationStatus.Failed
                or InvocationStatus.BadPayload
                or InvocationStatus.Trapped
                or InvocationStatus.StackExhausted
                or InvocationStatus.OutOfMemory
                or InvocationStatus.PermissionDenied;

    public static InvocationResult Of(ScriptFailure failure, Invocation call)
    {
        var message = Shorten(failure.Message);
        if (failure.Status == InvocationStatus.BadPayload)
        {
            return InvocationResult.Fail(
                failure.Status,
                $"'{call.Address}' rejected its input: {message}",
                failure.IsMisfit ? FailureCode.InputMisfit : FailureCode.None
            );
        }

        return InvocationResult.Fail(failure.Status, $"'{call.Address}' failed: {message}") with
        {
            Code = failure.IsMisfit ? FailureCode.ValueMisfit : FailureCode.None,
            StackTrace =
                !string.IsNullOrWhiteSpace(failure.Stack)
                    ? $"{message}\n{Shorten(failure.Stack, StackTraces.CharsMax).TrimEnd()}"
                : failure.Status == InvocationStatus.Failed ? message
                : null,
        };
    }

    /// <summary>Returns the result for an exception that ends a call. Null if it is unexpected.</summary>
    public static InvocationResult? Of(Exception failure, Invocation call, CancellationToken ct) =>
        failure switch
        {
            OperationCanceledException when ct.IsCancellationRequested =>
                InvocationOutcome.Cancelled(call),
            OperationCanceledException
            or GuestFaultException { Status: InvocationStatus.TimedOut } =>
                InvocationOutcome.TimedOut(call),
            GuestFaultException fault => InvocationResult
                .Fail(fault.Status, Shorten(fault.Message))
                .WithFunction(call.Address),
            InvocationRefusedException refused => InvocationResult
                .Fail(refused.Status, Shorten(refused.Message), refused.Code)
                .WithFunction(call.Address) with
            {
                Throttle = refused.Throttle,
            },
            _ => null,
        };

    public static InvocationResult Unexpected(Exception failure, Invocation call) =>
        InvocationResult.Fail(
            InvocationStatus.Trapped,
            $"The engine of '{call.Address}' failed: {Shorten(failure.Message)}"
        ) with
        {
            StackTrace = StackTraces.Of(failure),
        };

    /// <summary>Adds the script's frames to the error for host code, to show to the author.</summary>
    /// <remarks>Errors of other statuses can reach anonymous clients through <c>ToHttpResult</c>.</remarks>
    public static InvocationResult WithFrames(in InvocationResult failed, Invocation call)
    {
        if (
            call.Trigger != TriggerKind.Host
            || call.IsDryRun
            || failed
                is not {
                    Status: InvocationStatus.Failed or InvocationStatus.StackExhausted,
                    StackTrace: { } stack,
                    Error: { } error
                }
        )
        {
            return failed;
        }

        var frames = stack
            .Split('\n')
            .SkipWhile(line => error.Contains(line, StringComparison.Ordinal));
        return failed with { Error = string.Join('\n', frames.Take(FramesMax).Prepend(error)) };
    }

    /// <summary>Marks a result as JSON. Under another media type, a string is sent as its text.</summary>
    public static InvocationResult WithContentType(in InvocationResult result, Invocation call)
    {
        if (result.Body.IsEmpty)
        {
            return result;
        }

        // A run must be able to distinguish a returned text from returned pairs.
        var isOfRun = call is { Function.IsStage: true, Event: not null };
        var type = isOfRun ? null : result.ContentType ?? call.Function.ContentType;
        if (type is null || JsonSyntax.IsJsonType(type) || result.Body.Span[0] != '"')
        {
            return result with { ContentType = type ?? WebJson.MediaType };
        }

        try
        {
            var reader = new Utf8JsonReader(result.Body.Span);
            reader.Read();
            var encoding =
                Charset.Of(type, out var name)
                ?? throw new ArgumentException($"The charset '{name}' is unknown.");
            return result with
            {
                Body = encoding.GetBytes(reader.GetString()!),
                ContentType = type,
            };
        }
        catch (Exception e)
            when (e is JsonException or InvalidOperationException or ArgumentException)
        {
            return InvocationResult.Fail(
                InvocationStatus.Failed,
                $"The result of '{call.Address}' cannot be sent as '{type}': {e.Message}"
            );
        }
    }
}
