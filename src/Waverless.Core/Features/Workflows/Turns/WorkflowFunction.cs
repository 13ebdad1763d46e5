using System.Buffers;
using System.Text.Json.Serialization.Metadata;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Serialization;
using Waverless.Timers;

namespace Waverless.Workflows;

/// <summary>
/// Creates the function that runs a workflow. Messages to this function start or resume the workflow.
/// </summary>
internal static class WorkflowFunction
{
    /// <summary>Creates the function for a workflow that returns a result.</summary>
    /// <exception cref="ArgumentException">The address or the configuration is not valid.</exception>
    public static FunctionRegistration Create<TIn, TOut>(
        string address,
        Func<WorkflowContext, TIn, Task<TOut>> code,
        JsonTypeInfo<TIn> input,
        JsonTypeInfo<TOut> output,
        Action<FunctionBuilder>? configure
    )
    {
        ArgumentNullException.ThrowIfNull(code);
        ArgumentNullException.ThrowIfNull(input);
        ArgumentNullException.ThrowIfNull(output);
        return Create(
            address,
            async (flow, payload) =>
            {
                var serializer = flow.Serializer;
                var result = await code(flow, flow.ReadStart(payload, input));
                var json = serializer.Write(result, output);
                return json.Length <= WorkflowLimits.ResultBytesMax
                    ? InvocationResult.Completed(json, WebJson.MediaType)
                    : throw new InvocationRefusedException(
                        InvocationStatus.TooLarge,
                        $"The result of the workflow has {json.Length} bytes; expected at most "
                            + $"{WorkflowLimits.ResultBytesMax}."
                    );
            },
            SensitiveMembers.Declare(
                WithInput(code, input, configure + WithResult(output)),
                code,
                input,
                output
            ),
            readRequest: context => ReadRequest(context, input, IsInputOptional(code)),
            inputType: input
        );
    }

    /// <summary>Creates the function for a workflow that returns no result.</summary>
    /// <exception cref="ArgumentException">The address or the configuration is not valid.</exception>
    public static FunctionRegistration Create<TIn>(
        string address,
        Func<WorkflowContext, TIn, Task> code,
        JsonTypeInfo<TIn> input,
        Action<FunctionBuilder>? configure
    )
    {
        ArgumentNullException.ThrowIfNull(code);
        ArgumentNullException.ThrowIfNull(input);
        return Create(
            address,
            async (flow, payload) =>
            {
                await code(flow, flow.ReadStart(payload, input));
                return InvocationResult.Completed();
            },
            SensitiveMembers.Declare(WithInput(code, input, configure), code, input, null),
            readRequest: context => ReadRequest(context, input, IsInputOptional(code)),
            inputType: input
        );
    }

    /// <summary>Creates the function of a workflow whose input and result are bytes.</summary>
    /// <param name="address">Address of the function.</param>
    /// <param name="code">Code of the workflow.</param>
    /// <param name="configure">Sets keys, limits and further triggers.</param>
    /// <param name="cachedFrom">
    /// A workflow is cached in memory only if its history has at least this many items.
    /// </param>
    /// <param name="readRequest">
    /// Checks a trigger's payload and returns the workflow's input. Null to use the payload as it is.
    /// </param>
    /// <param name="inputType">Type of the input. Null if the input is bytes.</param>
    public static FunctionRegistration Create(
        string address,
        WorkflowCode code,
        Action<FunctionBuilder>? configure,
        int cachedFrom = WorkflowCache.HistoryItemsMin,
        Func<FunctionContext, byte[]>? readRequest = null,
        JsonTypeInfo? inputType = null
    )
    {
        var definition = new WorkflowDefinition(code, cachedFrom);
        var settings = WorkflowSettings.Default;
        return FunctionRegistration.ForContext(
            address,
            context =>
                WorkflowInput.Of(context.Call.Event) is not { } input
                    ? StartAsync(context, readRequest)
                : context.Call.IsDryRun
                    ? DryTurn.RunAsync(new(context, input) { Settings = settings }, code)
                : WorkflowTurn.RunAsync(
                    new TurnContext(context, input) { InputType = inputType, Settings = settings },
                    definition
                ),
            configure + (builder => builder.Workflow()),
            declared => settings = declared.WorkflowSettings ?? settings
        );
    }

    private static Action<FunctionBuilder> WithInput(
        Delegate code,
        JsonTypeInfo input,
        Action<FunctionBuilder>? configure
    ) =>
        FunctionRegistration.WithCode(code, configure)
        + (builder => builder.Binds(input, IsInputOptional(code)));

    private static Action<FunctionBuilder> WithResult(JsonTypeInfo type) =>
        builder =>
            builder.Change(declared =>
                declared with
                {
                    Endpoint = declared.Endpoint with { WorkflowResult = type },
                }
            );

    /// <summary>Returns whether a workflow's input is nullable, or is a discard.</summary>
    private static bool IsInputOptional(Delegate code) =>
        code.Method.GetParameters() is [.., var input]
        && (
            input.Name?.Trim('_') is "" or null
            || FunctionParameter.Of(input.ParameterType, input).IsOptional
        );

    /// <summary>
    /// Returns the input from the payload of a trigger, as UTF-8 without a byte order mark. Reads and
    /// validates a request as for a function with the same input.
    /// </summary>
    private static byte[] ReadRequest<T>(
        FunctionContext context,
        JsonTypeInfo<T> type,
        bool isOptional
    )
    {
        PayloadMatch.Demand(context.Input, context.Inputs);
        if (typeof(T) == typeof(string))
        {
            // Without quotation marks, this text would be read as null.
            var text = KeyCopies.FillJson(context, type).ToArray();
            return
                text.AsSpan().Trim(" \t\r\n"u8).SequenceEqual("null"u8)
                && !WebPayload.IsJson(context)
                ? JsonCodec.Write(
                    (T)(object)WebPayload.TextOf(context),
                    type,
                    LossPolicy.RefuseStale
                )
                : text;
        }

        if (!WebPayload.IsRequest(context))
        {
            var sent = context.Payload.Bytes.ToArray();
            if (PayloadJson.IsFromSource(context))
            {
                // A body that the workflow cannot use must become a dead letter, as for a function.
                var input = sent is [] && isOptional ? default : PayloadJson.Read(context, type);
                if (input is null && !isOptional)
                {
                    throw PayloadJson.InvalidPayload(context, typeof(T), "it is null.");
                }

                if (JsonCodec.Of(type).FindMisfit(sent) is not null)
                {
                    return JsonCodec.Write(input!, type, LossPolicy.RefuseStale);
                }
            }
            else if (
                type.Kind != JsonTypeInfoKind.None
                && sent is not []
                && PayloadJson.IsFromScript(context, sent)
            )
            {
                // Refuses an input that lacks a required member.
                PayloadJson.Read(context, type);
            }

            return sent;
        }

        var ofRequest = WebPayload.Resolve(context, type);
        var json = KeyCopies.FillJson(context, ofRequest).ToArray();
        if (json.Length == 0 && isOptional)
        {
            return [];
        }

        var value = PayloadJson.Read(context, ofRequest);
        if (value is null && !isOptional)
        {
            throw PayloadJson.InvalidPayload(context, typeof(T), "it is null.");
        }

        // The history must not depend on the host's options. The workflow also reads fields and private
        // setters, which a request must not set, and applies its own rule to unknown members.
        var codec = JsonCodec.Of(type);
        if (
            ofRequest != type
            || codec.HasAddedMembers
            || codec.FindMisfit(json.AsSpan().StartsWith("\uFEFF"u8) ? json.AsSpan(3) : json)
                is not null
        )
        {
            return JsonCodec.Write(value!, type, LossPolicy.RefuseStale);
        }

        return json.AsSpan().StartsWith("\uFEFF"u8) ? json[3..] : json;
    }

    /// <summary>
    /// Starts a workflow in response to a request, a key change, a timer or an ordinary message. The
    /// invocation's payload becomes the workflow's input. Returns the id of the workflow.
    /// </summary>
    private static async ValueTask<InvocationResult> StartAsync(
        FunctionContext context,
        Func<FunctionContext, byte[]>? readRequest
    )
    {
        if (JobTag.Of(context.Call.Event) is not null)
        {
            throw new InvocationRefusedException(
                InvocationStatus.BadPayload,
                $"'{context.Address}' is a workflow, but this job or call was queued for a function. "
                    + "Start the workflow with the same payload."
            );
        }

        await context.BufferPayloadAsync();

        // Write the workflow's status to the current partition as part of this commit, so that the
        // caller can find the workflow immediately.
        var host = ((INodeHost)context.Host).Workflows;
        var layout = host.Function.App.Partitions;
        var key = host.Function.App.Manifest.IsKeyed ? context.Call.PartitionKey : null;

        var id =
            key is not null && host.Function.App.Manifest.Tenancy is not null
                ? WorkflowIds.Stored(key, host.Records.NewKey())
                : WorkflowLocation.NewIdIn(layout, context.Call.Home.Number, host.Records);
        var message = WorkflowMessage
            .Start(
                context.Address.ToString(),
                WorkflowIds.Local(id),
                readRequest?.Invoke(context) ?? context.Payload.Bytes.ToArray()
            )
            .WithId(id);
        var run = WorkflowRecords
            .Starting(context.Address, id, host.Records.Now)
            .WithKey(key, host.Function);
        if (layout.IsKeyed && run is { Key: null, Anchor: null })
        {
            // Requests without a key all run in partition 0, so their ids would not spread the workflows.
            run = run with
            {
                Anchor = host.Records.NewKey(),
            };
        }

        if (context.Call.Inherited is { Baggage.Owner: not null } sender)
        {
            // The status must name its user before the first turn has run.
            run = run with
            {
                Context = sender.For(run.Key).Lasting,
            };
        }

        var batch = new KvBatch();
        new WorkflowLocation(host.Engine, layout, context.Address, id).Assign(batch.Commit, run);
        batch.Add(
            message with
            {
                IsUndeclared = true,
                IsBound = true,
                PartitionKey = key,
                Home = layout.DirectoryOf(id),
            }
        );
        if (
            context.Call
                is {
                    Event: { Kind: EventKind.Timer, OrderingKey: var timer } fired,
                    Home: var home
                }
            && TimerKeys.IsTimer(timer.Span)
            && (
                TimerKeys.IsOfTenant(timer.Span)
                || await new RecordReader(host.Engine, home).ReadEntryAsync(timer) is not null
                || (
                    fired.Source is { Source: var from }
                    && from.Number < layout.Count
                    && await new RecordReader(host.Engine, from).ReadEntryAsync(timer) is not null
                )
            )
        )
        {
            batch.Commit.Put(
                TimerKeys.StartedBy(timer.Span),
                System.Text.Encoding.UTF8.GetBytes(id),
                KeyArea.System
            );
        }

        await context.CommitAsync(batch);
        return InvocationResult.Completed(
            System.Text.Encoding.UTF8.GetBytes(run.Id),
            "text/plain; charset=utf-8"
        ) with
        {
            Head = new ResponseHead(202, []),
        };
    }
}
