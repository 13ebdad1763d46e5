using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Kv;
using Waverless.Serialization;

namespace Waverless.Invocations;

/// <summary>Extension methods that call functions with JSON.</summary>
public static class FunctionInvokerJsonExtensions
{
    /// <summary>Calls a function and waits for its response.</summary>
    /// <typeparam name="TIn">Type of the input.</typeparam>
    /// <typeparam name="TOut">Type of the response.</typeparam>
    /// <param name="invoker">The invoker.</param>
    /// <param name="function">Address of the function, as <c>app/function</c>.</param>
    /// <param name="input">Input, which is serialized as JSON.</param>
    /// <param name="inputType">Metadata for serializing the input.</param>
    /// <param name="outputType">Metadata for deserializing the response.</param>
    /// <param name="ct">Cancels the call. The invocation ends soon after.</param>
    /// <returns>The response. The default value of the type if the response has no body.</returns>
    /// <exception cref="InvocationRefusedException">
    /// The call failed, and the status contains the reason. If the response is not valid JSON for
    /// the type, the status is <see cref="InvocationStatus.Failed"/>.
    /// </exception>
    /// <exception cref="FormatException">
    /// The address does not have the form <c>app/function</c>.
    /// </exception>
    public static async ValueTask<TOut?> CallAsync<TIn, TOut>(
        this IFunctionInvoker invoker,
        string function,
        TIn input,
        JsonTypeInfo<TIn> inputType,
        JsonTypeInfo<TOut> outputType,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(invoker);
        var address = FunctionAddress.Parse(function);
        var body = JsonCodec.WritePayload(input, inputType, LossPolicy.RefuseStale);
        var catalog = (invoker as INodeInvoker)?.Catalog;
        PayloadReceiver.Of(catalog, address).DemandMatch(new(input, inputType), body);
        var peer = ScriptPeer.Of(catalog, address);
        var payload = Payload.From(
            peer.Write(body, input, inputType, outputType),
            WebJson.MediaType
        );
        var result = await invoker.InvokeAsync(new InvocationRequest(address, payload), ct);
        return Read(invoker, address, peer.Accept(result), outputType);
    }

    /// <summary>Calls a function and waits for its response. Serializes by reflection.</summary>
    /// <typeparam name="TOut">Type of the response.</typeparam>
    /// <param name="invoker">The invoker.</param>
    /// <param name="function">Address of the function, as <c>app/function</c>.</param>
    /// <param name="input">Input, which is serialized as JSON.</param>
    /// <param name="ct">Cancels the call. The invocation ends soon after.</param>
    /// <returns>The response. Null if it has no body.</returns>
    /// <exception cref="InvocationRefusedException">
    /// The call failed, and the status contains the reason. The status is
    /// <see cref="InvocationStatus.Failed"/> if the response is not valid JSON for the type, or if it is
    /// empty and the type cannot be null.
    /// </exception>
    /// <exception cref="FormatException">The address does not have the form <c>app/function</c>.</exception>
    [RequiresUnreferencedCode(WebJson.ReflectionWarning)]
    [RequiresDynamicCode(WebJson.ReflectionWarning)]
    public static async ValueTask<TOut?> CallAsync<TOut>(
        this IFunctionInvoker invoker,
        string function,
        object? input,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(invoker);
        var address = FunctionAddress.Parse(function);
        var (catalog, losses) = ((invoker as INodeInvoker)?.Catalog, LossPolicy.RefuseStale);
        var app = ITypedApp.Of(catalog, address);
        losses.Report(app?.FindLoss(address, input));
        var type = WebJson.TypeOf(input);
        var body = JsonCodec.Of(type).WritePayload(input, isDeclared: false, losses);
        PayloadReceiver.Of(catalog, address).DemandMatch(new(input, type), body);
        var output = WebJson.TypeOf<TOut>();
        var peer = app is null ? ScriptPeer.Of(catalog, address) : default;
        var payload = Payload.From(peer.Write(body, input, type, output), WebJson.MediaType);
        var result = await invoker.InvokeAsync(new InvocationRequest(address, payload), ct);
        var response = Read(invoker, address, peer.Accept(result), output);
        return result is { Body.IsEmpty: true, IsSkipped: false } && default(TOut) is not null
            ? throw new InvocationRefusedException(
                InvocationStatus.Failed,
                $"'{address}' returned nothing; expected a value of type {typeof(TOut).Name}."
            )
            : response;
    }

    internal static void ThrowIfWriteRefused(this in InvocationResult result)
    {
        if (result is { Status: InvocationStatus.Conflict, HttpStatus: 409 })
        {
            throw new KvWriteException(
                CommitResult.ConditionFailed(0) with
                {
                    Reason = result.Error,
                }
            );
        }
    }

    private static TOut? Read<TOut>(
        IFunctionInvoker invoker,
        FunctionAddress address,
        InvocationResult result,
        JsonTypeInfo<TOut> outputType
    )
    {
        result.ThrowIfWriteRefused();
        if (!result.IsCompleted)
        {
            throw new InvocationRefusedException(
                result.Status,
                $"The call to '{address}' ended with {result.Status}: {result.Error}"
            )
            {
                Throttle = result.Throttle,
                Code = result.Code,
            };
        }

        if (result.HttpStatus >= 400)
        {
            throw new InvocationRefusedException(
                InvocationStatus.Failed,
                $"'{address}' responded with status {result.HttpStatus}: {result.Text}"
            );
        }

        try
        {
            // Only a result with a head can have the host's JSON.
            var app = result.Head is null ? null : AppOf(invoker, address);
            return result.ReadBody(app?.ContractOf(result, outputType) ?? outputType);
        }
        catch (JsonException e)
        {
            throw new InvocationRefusedException(
                InvocationStatus.Failed,
                $"The response of '{address}' is not valid JSON for {typeof(TOut).Name}: "
                    + e.Message
            );
        }
    }

    private static ITypedApp? AppOf(IFunctionInvoker invoker, FunctionAddress address) =>
        ITypedApp.Of((invoker as INodeInvoker)?.Catalog, address);
}
