using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization.Metadata;
using Waverless.Hosting;
using Waverless.Runtime.Managed;
using Waverless.Serialization;
using Waverless.Workflows;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds workflows to a node.</summary>
public static class WaverlessWorkflowExtensions
{
    /// <summary>
    /// Adds a workflow: code that can wait for days, and continues after restarts. Start it with
    /// <see cref="IWorkflows.StartAsync"/>.
    /// </summary>
    /// <typeparam name="TIn">Type of the input.</typeparam>
    /// <param name="builder">The node's builder.</param>
    /// <param name="address">Address in the form <c>app/function</c>.</param>
    /// <param name="code">
    /// Code of the workflow. The code runs again from its start whenever the workflow continues, so
    /// it must use its <see cref="WorkflowContext"/> for all side effects, I/O, waits, times and random
    /// values.
    /// </param>
    /// <param name="configure">
    /// Sets keys, limits and further triggers. Each request, key change or timer that triggers the
    /// function starts a workflow. Default: only <see cref="IWorkflows"/> and messages start a
    /// workflow.
    /// </param>
    /// <exception cref="ArgumentException">The address or the configuration is invalid.</exception>
    [RequiresUnreferencedCode(WebJson.ReflectionWarning)]
    [RequiresDynamicCode(WebJson.ReflectionWarning)]
    public static IWaverlessBuilder AddWorkflow<TIn>(
        this IWaverlessBuilder builder,
        string address,
        Func<WorkflowContext, TIn, Task> code,
        Action<FunctionBuilder>? configure = null
    ) => builder.AddWorkflow(address, code, WebJson.TypeOf<TIn>(), configure);

    /// <summary>Adds a workflow with a result.</summary>
    /// <typeparam name="TIn">Type of the input.</typeparam>
    /// <typeparam name="TOut">Type of the result.</typeparam>
    /// <param name="builder">The node's builder.</param>
    /// <param name="address">Address in the form <c>app/function</c>.</param>
    /// <param name="code">Code of the workflow.</param>
    /// <param name="configure">Sets keys, limits and further triggers.</param>
    /// <exception cref="ArgumentException">The address or the configuration is invalid.</exception>
    [RequiresUnreferencedCode(WebJson.ReflectionWarning)]
    [RequiresDynamicCode(WebJson.ReflectionWarning)]
    public static IWaverlessBuilder AddWorkflow<TIn, TOut>(
        this IWaverlessBuilder builder,
        string address,
        Func<WorkflowContext, TIn, Task<TOut>> code,
        Action<FunctionBuilder>? configure = null
    ) =>
        builder.AddWorkflow(
            address,
            code,
            WebJson.TypeOf<TIn>(),
            WebJson.TypeOf<TOut>(),
            configure
        );

    /// <summary>Adds a workflow, without reflection.</summary>
    /// <typeparam name="TIn">Type of the input.</typeparam>
    /// <param name="builder">The node's builder.</param>
    /// <param name="address">Address in the form <c>app/function</c>.</param>
    /// <param name="code">Code of the workflow.</param>
    /// <param name="input">JSON metadata of the input.</param>
    /// <param name="configure">Sets keys, limits and further triggers.</param>
    /// <exception cref="ArgumentException">The address or the configuration is invalid.</exception>
    public static IWaverlessBuilder AddWorkflow<TIn>(
        this IWaverlessBuilder builder,
        string address,
        Func<WorkflowContext, TIn, Task> code,
        JsonTypeInfo<TIn> input,
        Action<FunctionBuilder>? configure = null
    ) => builder.Add(WorkflowFunction.Create(address, code, input, configure));

    /// <summary>Adds a workflow with a result, without reflection.</summary>
    /// <typeparam name="TIn">Type of the input.</typeparam>
    /// <typeparam name="TOut">Type of the result.</typeparam>
    /// <param name="builder">The node's builder.</param>
    /// <param name="address">Address in the form <c>app/function</c>.</param>
    /// <param name="code">Code of the workflow.</param>
    /// <param name="input">JSON metadata of the input.</param>
    /// <param name="output">JSON metadata of the result.</param>
    /// <param name="configure">Sets keys, limits and further triggers.</param>
    /// <exception cref="ArgumentException">The address or the configuration is invalid.</exception>
    public static IWaverlessBuilder AddWorkflow<TIn, TOut>(
        this IWaverlessBuilder builder,
        string address,
        Func<WorkflowContext, TIn, Task<TOut>> code,
        JsonTypeInfo<TIn> input,
        JsonTypeInfo<TOut> output,
        Action<FunctionBuilder>? configure = null
    ) => builder.Add(WorkflowFunction.Create(address, code, input, output, configure));
}
