using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Waverless.Apps;
using Waverless.Binary;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Runtime.Managed;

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
                var result = await code(flow, Read(payload, input));
                var json = JsonSerializer.SerializeToUtf8Bytes(result, output);
                return json.Length <= WorkflowLimits.ResultBytesMax
                    ? InvocationResult.Completed(json, WebJson.MediaType)
                    : throw new InvocationRefusedException(
                        InvocationStatus.TooLarge,
                        $"The result of the workflow has {json.Length} bytes; expected at most "
                            + $"{WorkflowLimits.ResultBytesMax}."
                    );
            },
            SensitiveMembers.Declare(WithInput<TIn>(code, configure), code, input, output),
            readRequest: context => ReadRequest(context, input, IsInputOptional(code))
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
                await code(flow, Read(payload, input));
                return InvocationResult.Completed();
            },
            SensitiveMembers.Declare(WithInput<TIn>(code, configure), code, input, null),
            readRequest: context => ReadRequest(context, input, IsInputOptional(code))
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
    /// Checks an HTTP request and returns the workflow's input. Null to use the payload as it is.
    /// </param>
    public static FunctionRegistration Create(
        string address,
        WorkflowCode code,
        Action<FunctionBuilder>? configure,
        int cachedFrom = WorkflowCache.HistoryItemsMin,
        Func<FunctionContext, byte[]>? readRequest = null
    )
    {
        var definition = new WorkflowDefinition(code, new WorkflowCache(cachedFrom));
        return FunctionRegistration.ForContext(
            address,
            context =>
                WorkflowInput.Of(context.Call.Event) is { } input
                    ? new WorkflowTurn(context, input, definition).RunAsync()
                    : StartAsync(context, readRequest),
            builder =>
            {
                // Store no payloads in the invocation history, because the workflow's own history
                // already contains them.
                builder.History(HistoryMode.Metadata);
                configure?.Invoke(builder);
                builder.Workflow();
            }
        );
    }

    private static Action<FunctionBuilder> WithInput<TIn>(
        Delegate code,
        Action<FunctionBuilder>? configure
    ) =>
        FunctionRegistration.WithCode(code, configure)
        + (builder => builder.Binds(null, "", typeof(TIn), IsInputOptional(code)));

    /// <summary>Returns whether a workflow's input is nullable, or is a discard.</summary>
    private static bool IsInputOptional(Delegate code) =>
        code.Method.GetParameters() is [.., var input]
        && (
            input.Name?.Trim('_') is "" or null
            || FunctionParameter.Of(input.ParameterType, input).IsOptional
        );

    /// <summary>
    /// Reads and validates a request as for a function with the same input. Returns the input as UTF-8
    /// without a byte order mark.
    /// </summary>
    private static byte[] ReadRequest<T>(
        FunctionContext context,
        JsonTypeInfo<T> type,
        bool isOptional
    )
    {
        if (typeof(T) == typeof(string))
        {
            return WebPayload.Utf8Of(context).ToArray();
        }

        if (context.Payload.Bytes.IsEmpty && isOptional)
        {
            return [];
        }

        if (PayloadJson.Read(context, type) is null && !isOptional)
        {
            throw PayloadJson.InvalidPayload(context, typeof(T), "it is null.");
        }

        var json = WebPayload.Utf8Of(context).ToArray();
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
        await context.BufferPayloadAsync();

        // Write the workflow's status to the current partition as part of this commit, so that the
        // caller can find the workflow immediately.
        var host = (IWorkflowHost)context.Host;
        var id = NewIdIn(context.Call.Home, host);
        var message = WorkflowMessage.Start(
            context.Address.ToString(),
            id,
            readRequest is not null && WebPayload.IsRequest(context)
                ? readRequest(context)
                : context.Payload.Bytes.ToArray()
        );
        var batch = new KvBatch();
        WorkflowRecords.PutStarting(batch.Commit, context.Address, id, host.Records.Now);
        batch.Add(message with { IsFromWorkflow = true });
        await context.CommitAsync(batch);
        return InvocationResult.Completed(
            System.Text.Encoding.UTF8.GetBytes(id),
            "text/plain; charset=utf-8"
        ) with
        {
            Head = new ResponseHead(202, []),
        };
    }

    /// <summary>Generates a workflow id that maps to the given partition.</summary>
    private static string NewIdIn(PartitionId home, IWorkflowHost host)
    {
        var layout = host.Catalog.Apps.GetValueOrDefault(home.App)?.Partitions;
        while (true)
        {
            var id = host.Records.NewKey();
            if (
                layout is null
                || home.Number >= layout.Count
                || layout.PartitionOfValue(id) == home.Number
            )
            {
                return id;
            }
        }
    }

    /// <summary>
    /// Deserializes the input of a workflow or the data of an event. If <typeparamref name="T"/> is
    /// <c>string</c>, the payload can also be plain text, such as the key that started the workflow.
    /// </summary>
    public static T Read<T>(ReadOnlyMemory<byte> payload, JsonTypeInfo<T> type) =>
        payload.IsEmpty ? default!
        : typeof(T) == typeof(string) && payload.Span[0] != (byte)'"'
            ? (T)(object)System.Text.Encoding.UTF8.GetString(payload.Span)
        : JsonSerializer.Deserialize(payload.Span, type)!;
}
