using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization.Metadata;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Serialization;

namespace Waverless.Workflows;

/// <summary>Starts child workflows, and returns their handles.</summary>
public static class WorkflowChildExtensions
{
    /// <summary>
    /// Starts a child with the workflow's next commit, and returns at once. The child is cancelled with the
    /// workflow or branch that has started it.
    /// </summary>
    /// <typeparam name="TIn">Type of the input.</typeparam>
    /// <typeparam name="TOut">Type of the result. Any type if the child returns nothing.</typeparam>
    /// <param name="flow">Context of the parent.</param>
    /// <param name="function">Address of the child's function, or the name of one in the same app.</param>
    /// <param name="input">Input of the child.</param>
    /// <param name="inputType">JSON metadata of the input.</param>
    /// <param name="outputType">JSON metadata of the result.</param>
    /// <exception cref="StepFailedException">The function is not a deployed workflow.</exception>
    /// <exception cref="OperationCanceledException">The workflow or the branch was cancelled.</exception>
    public static Task<WorkflowChildHandle<TOut>> StartChild<TIn, TOut>(
        this WorkflowContext flow,
        string function,
        TIn input,
        JsonTypeInfo<TIn> inputType,
        JsonTypeInfo<TOut> outputType
    )
    {
        ArgumentNullException.ThrowIfNull(flow);
        ArgumentNullException.ThrowIfNull(outputType);
        flow.DemandNumbers(outputType);
        var json = flow.Serializer;
        return StartAsync<TOut>(
            flow,
            function,
            json.Write(input, inputType),
            new(input, inputType),
            result => flow.ReadCall(function, result, outputType)
        );
    }

    /// <inheritdoc cref="StartChild{TIn, TOut}"/>
    [RequiresUnreferencedCode(WebJson.ReflectionWarning)]
    [RequiresDynamicCode(WebJson.ReflectionWarning)]
    public static Task<WorkflowChildHandle<TOut>> StartChild<TOut>(
        this WorkflowContext flow,
        string function,
        object? input
    )
    {
        ArgumentNullException.ThrowIfNull(flow);
        var type = WebJson.TypeOf<TOut>();
        flow.DemandNumbers(type);
        return StartAsync<TOut>(
            flow,
            function,
            flow.Turn.WriteInput(function, input),
            new(input, WebJson.TypeOf(input)),
            result => flow.ReadCall(function, result, type)
        );
    }

    /// <inheritdoc cref="StartChild{TIn, TOut}"/>
    [RequiresUnreferencedCode(WebJson.ReflectionWarning)]
    [RequiresDynamicCode(WebJson.ReflectionWarning)]
    public static Task<WorkflowChildHandle<InvocationResult>> StartChild(
        this WorkflowContext flow,
        string function,
        object? input
    )
    {
        ArgumentNullException.ThrowIfNull(flow);
        return StartAsync(
            flow,
            function,
            flow.Turn.WriteInput(function, input),
            new(input, WebJson.TypeOf(input)),
            result => result
        );
    }

    private static async Task<WorkflowChildHandle<T>> StartAsync<T>(
        WorkflowContext flow,
        string function,
        byte[] input,
        TypedValue source,
        Func<InvocationResult, T?> read
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(function);
        var call = flow.Turn.BeginCall(function, input, isJson: true, source, needsChild: true);
        if (call.Item.Child is null)
        {
            // The start was rejected or refused, so this throws.
            await TurnScheduler.ContinueInline(call.Ended);
        }

        return new(flow, call, read);
    }
}
