using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Outputs;
using Waverless.Scripts.Languages;
using Waverless.Serialization;
using Waverless.Timers;
using Waverless.Wasm.Platform;

namespace Waverless.Scripts.Operations;

/// <summary>Starts other functions for a script: by calls, messages, jobs and timers.</summary>
internal static class WorkOperations
{
    // Approximate memory of a recorded call, besides its result.
    private const int CallBytes = 256;

    public static async Task<ScriptReply> CallAsync(OperationContext context, Operation operation)
    {
        var options = new OperationOptions(
            operation.Json,
            "function",
            "partitionKey",
            "idempotencyKey",
            "binary"
        );
        var target = TargetOf(context, options);
        var type =
            options.Flag("binary") ? "application/octet-stream"
            : operation.Body is [] ? null
            : WebJson.MediaType;
        context.Reserve(0);
        var result = await context.Host.CallAsync(
            target,
            Payload.From(operation.Body, type),
            options.FindText("idempotencyKey"),
            options.FindText("partitionKey"),
            context.Ending
        );
        if (!result.IsCompleted)
        {
            throw new PlatformException(
                GuestCalls.FailureOf(
                    result with
                    {
                        Error = WithoutLevelsOf(context.Call.Address, result.Error),
                    }
                )
            );
        }

        // A transaction records the result for its next run.
        context.Keep(
            context.Call.Function.Commit == CommitMode.Immediate
                ? 0
                : CallBytes + result.Body.Length
        );
        if (result.HttpStatus >= 400)
        {
            throw new PlatformException(
                new(
                    InvocationStatus.Failed,
                    $"'{target}' responded with the status {result.HttpStatus}."
                )
            );
        }

        return Replies.Members(
            json =>
            {
                json.WriteNumber("status", result.HttpStatus);
                json.WriteString("contentType", result.ContentType);
            },
            result.Body
        );
    }

    public static async Task<ScriptReply> SendAsync(OperationContext context, Operation operation)
    {
        var options = new OperationOptions(
            operation.Json,
            "function",
            "delay",
            "partitionKey",
            "binary"
        );
        var target = ReceiverOf(context, options);
        var job = new JobOptions
        {
            Delay = options.FindDuration("delay") ?? TimeSpan.Zero,
            PartitionKey = options.FindText("partitionKey"),
            IsJson = !options.Flag("binary") && operation.Body is not [],
        };
        context.Loops.CheckMessage(target, isDelayed: job.Delay > TimeSpan.Zero);
        var (function, batch) = (target.ToString(), new KvBatch());
        var body = job.IsJson ? Mark(context, target, operation.Body) : operation.Body;
        var id =
            operation.Kind == OperationKind.Job ? context.Host.NewJobId(function, job, body) : null;
        _ = id is null
            ? batch.Enqueue(function, body, job.ToMessage())
            : batch.EnqueueJob(id, function, body, job);
        if (await context.App.Backlog.WriteAsync(context, target, operation.Body.Length, batch))
        {
            // The transaction holds the payloads, and limits only their number.
            context.Keep(operation.ReservedBytes);
            context.Release(operation.ReservedBytes);
            operation.ReservedBytes = 0;
        }

        return Replies.Text(id);
    }

    public static async Task<ScriptReply> SetTimerAsync(
        OperationContext context,
        Operation operation
    )
    {
        var options = new OperationOptions(
            operation.Json,
            "name",
            "function",
            "delay",
            "every",
            "cron",
            "binary"
        );
        var (target, delay) = (ReceiverOf(context, options), options.FindDuration("delay"));
        if (target.App != context.Call.Address.App)
        {
            throw PlatformException.InvalidArgument(
                $"A timer cannot start '{target}' of another app. Send a message with a delay."
            );
        }

        var when = (delay, options.FindDuration("every"), options.FindText("cron")) switch
        {
            ({ } once, null, null) => FunctionTimer.Once(context.App.Time.GetUtcNow() + once),
            (null, { } every, null) => FunctionTimer.Every(every),
            (null, null, { } cron) => FunctionTimer.ByCron(cron),
            _ => throw PlatformException.InvalidArgument(
                "A timer takes one of 'delay', 'every' and 'cron'."
            ),
        };
        context.Loops.CheckLater(target, "timer", repeats: delay is null);
        await context.App.Backlog.WriteAsync(
            context,
            target,
            operation.Body.Length,
            new KvBatch().SetTimer(
                new NamedTimer(options.Text("name"), target.Function, when)
                {
                    Payload = operation.Body,
                }
            )
        );
        return Replies.Null;
    }

    public static async Task<ScriptReply> DeleteTimerAsync(
        OperationContext context,
        Operation operation
    )
    {
        var name = new OperationOptions(operation.Json, "name").Text("name");
        if (!context.Call.Function.Sends.Any(target => target.App == context.Call.Address.App))
        {
            throw new InvocationRefusedException(
                InvocationStatus.PermissionDenied,
                $"The script may not delete the timer '{name}'. The host must add its function to 'sends'."
            );
        }

        await context.WriteAsync(new KvBatch().DeleteTimer(name));
        return Replies.Null;
    }

    public static ScriptReply ReportProgress(OperationContext context, ReadOnlySpan<byte> json)
    {
        var options = new OperationOptions(json, "value", "text");
        context.Host.ReportProgress(
            options.Number("value") is >= 0 and <= 1 and var value
                ? value
                : throw PlatformException.InvalidArgument("The progress must be from 0 to 1."),
            options.FindText("text")
        );
        return Replies.Null;
    }

    public static ScriptReply AppendOutput(OperationContext context, ReadOnlySpan<byte> json)
    {
        context.Host.AppendOutput(new OperationOptions(json, "text").Text("text"));
        return Replies.Null;
    }

    // A message does not name its sender, so the mark tells a .NET receiver to check for missing members.
    private static byte[] Mark(OperationContext context, FunctionAddress target, byte[] json) =>
        context.Call.App?.Traits.Script is { IsTyped: true }
        && json is [(byte)'{' or (byte)'[', .., (byte)'}' or (byte)']']
        && target.App != context.Call.Address.App
            ? [.. json, .. ScriptMarks.Computed]
            : json;

    // A function that does not catch the error adds its prefix again, at each level of a recursion.
    private static string? WithoutLevelsOf(FunctionAddress caller, string? error) =>
        error
            ?.Replace($"'{caller}' failed: HostError: ", "", StringComparison.Ordinal)
            .Replace($"'{caller}' failed: HostException: ", "", StringComparison.Ordinal);

    // The node's own check would reveal which functions other apps have, and does not cover timers.
    private static FunctionAddress ReceiverOf(OperationContext context, OperationOptions options) =>
        TargetOf(context, options) is var target && context.Call.Function.Sends.Contains(target)
            ? target
            : throw new InvocationRefusedException(
                InvocationStatus.PermissionDenied,
                $"'{context.Call.Address}' may not start '{target}'. The host must add it to 'sends'."
            );

    private static FunctionAddress TargetOf(OperationContext context, OperationOptions options)
    {
        var (app, name) = (context.Call.Address.App, options.Text("function"));
        if (
            !FunctionAddress.TryParse(name, out var address)
            && !FunctionAddress.TryParse($"{app}/{name}", out address)
        )
        {
            throw PlatformException.InvalidArgument(
                $"'{name}' is not a function; expected 'app/function', or a name in the same app."
            );
        }

        var owner =
            address.App == app
                ? context.Call.App
                : (context.Host as INodeHost)?.Catalog.Apps.GetValueOrDefault(address.App);
        if (
            owner?.Functions.ContainsKey(address.Function) != false
            || FunctionSpelling.Find(owner.Manifest, address.Function) is not { } function
        )
        {
            return address;
        }

        // A script can use the spelling of the source, such as 'applyDiscount'. A refusal must not reveal
        // which functions another app has.
        var meant = new FunctionAddress(address.App, function);
        return
            meant.App == app
            || context.Call.Function.Sends.Contains(meant)
            || context.Boundary.MayCall(app, meant)
            ? meant
            : address;
    }
}
