using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization.Metadata;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Flow;
using Waverless.Invocations;
using Waverless.Runtime.Managed;
using Waverless.Serialization;
using Waverless.Tenancy;

namespace Waverless.Workflows;

/// <summary>One workflow, as returned by a typed client.</summary>
/// <remarks>
/// In a function, events and cancellations are sent when the function's writes are committed. The methods
/// then return true without checking the workflow's state. The handle of a tenant's workflow throws
/// <see cref="InvalidOperationException"/> in the code of another tenant.
/// </remarks>
/// <typeparam name="T">Type of the workflow's result.</typeparam>
public sealed class WorkflowHandle<T>
{
    private readonly FunctionCaller _caller;
    private readonly string _function;
    private readonly JsonTypeInfo<T>? _type;
    private readonly string? _tenant = AmbientTenant.Current.Key;

    internal WorkflowHandle(
        FunctionCaller caller,
        string function,
        string id,
        JsonTypeInfo<T>? type
    ) => (_caller, _function, Id, _type) = (caller, function, id, type);

    /// <summary>Id of the workflow, for <see cref="IWorkflows"/>.</summary>
    public string Id { get; }

    private IWorkflows Workflows => _caller.Resolve<IWorkflows>();

    /// <summary>Waits until the workflow has ended, and returns its result.</summary>
    /// <param name="ct">Cancels the wait, but not the workflow.</param>
    /// <exception cref="InvocationRefusedException">
    /// The workflow has failed, was cancelled or terminated, or does not exist.
    /// </exception>
    /// <exception cref="InvalidOperationException">Called from a function instead of host code.</exception>
    public async Task<T> GetResultAsync(CancellationToken ct = default)
    {
        CallerContext.Leave();
        EnsureSameTenant();
        _caller.EnsureHostCode("wait for a workflow");
        var workflow = await Workflows.WaitAsync(_function, Id, ct);
        return workflow is { State: WorkflowState.Succeeded }
            ? CallResponse.ReadAny(
                FunctionAddress.Parse(_function),
                workflow.Result ?? InvocationResult.Completed(),
                _type
            )
            : throw CallResponse.NoResult(
                $"workflow '{Id}' of '{_function}'",
                workflow?.State.ToString(),
                workflow?.Error
            );
    }

    /// <summary>Sends an event with data to the workflow.</summary>
    /// <typeparam name="TData">Type of the data.</typeparam>
    /// <param name="name">Name of the event.</param>
    /// <param name="data">Data of the event.</param>
    /// <param name="type">JSON metadata of the data.</param>
    /// <param name="ct">Cancels the wait for the commit.</param>
    /// <returns>False if the workflow has ended or does not exist.</returns>
    public async Task<bool> RaiseEventAsync<TData>(
        string name,
        TData data,
        JsonTypeInfo<TData> type,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        EnsureSameTenant();
        if (_caller.Context is not { } context)
        {
            return await Workflows.RaiseEventAsync(_function, Id, name, data, type, ct);
        }

        await context.RaiseWorkflowEventAsync(_function, Id, name, data, type);
        return true;
    }

    /// <inheritdoc cref="RaiseEventAsync{TData}(string, TData, JsonTypeInfo{TData}, CancellationToken)"/>
    [RequiresUnreferencedCode(WebJson.ReflectionWarning)]
    [RequiresDynamicCode(WebJson.ReflectionWarning)]
    public Task<bool> RaiseEventAsync<TData>(
        string name,
        TData data,
        CancellationToken ct = default
    )
    {
        using var outside = CallerContext.Suspend();
        return RaiseEventAsync(name, data, WebJson.TypeOf<TData>(), ct);
    }

    /// <summary>Sends an event to a workflow, and starts the workflow unless it is running.</summary>
    /// <inheritdoc cref="IWorkflows.StartOrRaiseAsync" path="/remarks"/>
    /// <typeparam name="TIn">Type of the input.</typeparam>
    /// <typeparam name="TData">Type of the data.</typeparam>
    /// <param name="input">Input of a new run, at most 8 MiB. An open run keeps its input.</param>
    /// <param name="inputType">JSON metadata of the input.</param>
    /// <param name="name">Name of the event.</param>
    /// <param name="data">Data of the event, at most 1 MiB.</param>
    /// <param name="dataType">JSON metadata of the data.</param>
    /// <param name="options">Partition key and fairness key. Null for the defaults.</param>
    /// <param name="ct">Cancels the wait for the start of the commit.</param>
    public async Task StartOrRaiseAsync<TIn, TData>(
        TIn input,
        JsonTypeInfo<TIn> inputType,
        string name,
        TData data,
        JsonTypeInfo<TData> dataType,
        WorkflowOptions? options = null,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        EnsureSameTenant();
        _caller.EnsureAnonymous(_function);
        await _caller.AuthorizeSendAsync(_function, default, ct);
        await (
            _caller.Context is { } context
                ? context.StartOrRaiseWorkflowAsync(
                    _function,
                    Id,
                    input,
                    inputType,
                    name,
                    data,
                    dataType,
                    options
                )
                : Workflows.StartOrRaiseAsync(
                    _function,
                    Id,
                    input,
                    inputType,
                    name,
                    data,
                    dataType,
                    options,
                    ct
                )
        );
    }

    /// <summary>Sends an event to a workflow, and starts the workflow unless it is running.</summary>
    /// <inheritdoc cref="IWorkflows.StartOrRaiseAsync" path="/remarks"/>
    /// <typeparam name="TIn">Type of the input.</typeparam>
    /// <typeparam name="TData">Type of the data.</typeparam>
    /// <param name="input">Input of a new run, at most 8 MiB. An open run keeps its input.</param>
    /// <param name="name">Name of the event.</param>
    /// <param name="data">Data of the event, at most 1 MiB.</param>
    /// <param name="options">Partition key and fairness key. Null for the defaults.</param>
    /// <param name="ct">Cancels the wait for the start of the commit.</param>
    [RequiresUnreferencedCode(WebJson.ReflectionWarning)]
    [RequiresDynamicCode(WebJson.ReflectionWarning)]
    public Task StartOrRaiseAsync<TIn, TData>(
        TIn input,
        string name,
        TData data,
        WorkflowOptions? options = null,
        CancellationToken ct = default
    )
    {
        using var outside = CallerContext.Suspend();
        return StartOrRaiseAsync(
            input,
            WebJson.TypeOf<TIn>(),
            name,
            data,
            WebJson.TypeOf<TData>(),
            options,
            ct
        );
    }

    /// <summary>Cancels the workflow, which then runs its compensations.</summary>
    /// <param name="ct">Cancels the wait for the commit.</param>
    /// <returns>False if the workflow has ended or does not exist.</returns>
    public async Task<bool> CancelAsync(CancellationToken ct = default)
    {
        CallerContext.Leave();
        EnsureSameTenant();
        if (_caller.Context is not { } context)
        {
            return await Workflows.CancelAsync(_function, Id, ct);
        }

        await context.CancelWorkflowAsync(_function, Id);
        return true;
    }

    /// <summary>Sends a request to the workflow, and waits for its reply.</summary>
    /// <typeparam name="TData">Type of the data.</typeparam>
    /// <typeparam name="TReply">Type of the reply.</typeparam>
    /// <param name="name">Name of the request.</param>
    /// <param name="data">Data of the request.</param>
    /// <param name="dataType">JSON metadata of the data.</param>
    /// <param name="replyType">JSON metadata of the reply.</param>
    /// <param name="requestId">Makes the call safe to repeat. Null for a new id.</param>
    /// <param name="ct">Cancels the wait, but not the request.</param>
    /// <exception cref="WorkflowRequestFailedException">The request was refused, or has no reply.</exception>
    /// <exception cref="InvalidOperationException">Called from a function, or in a transaction.</exception>
    public async Task<TReply> RequestReplyAsync<TData, TReply>(
        string name,
        TData data,
        JsonTypeInfo<TData> dataType,
        JsonTypeInfo<TReply> replyType,
        string? requestId = null,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        EnsureMayRequest();
        return await Workflows.RequestReplyAsync(
            _function,
            Id,
            name,
            data,
            dataType,
            replyType,
            requestId,
            ct
        );
    }

    /// <inheritdoc cref="RequestReplyAsync{TData, TReply}"/>
    [RequiresUnreferencedCode(WebJson.ReflectionWarning)]
    [RequiresDynamicCode(WebJson.ReflectionWarning)]
    public async Task<TReply> RequestReplyAsync<TReply>(
        string name,
        object? data = null,
        string? requestId = null,
        CancellationToken ct = default
    )
    {
        CallerContext.Leave();
        EnsureMayRequest();
        return await Workflows.RequestReplyAsync<TReply>(_function, Id, name, data, requestId, ct);
    }

    private void EnsureMayRequest()
    {
        EnsureSameTenant();
        if (_caller.Context is { } context)
        {
            throw new InvalidOperationException(
                $"'{context.Address}' cannot wait for a reply through a client, which sends only when the "
                    + "function commits. Use IWorkflows.OutsideTransaction() with a request id."
            );
        }
    }

    // The id alone would select the workflow that the other tenant has under the same id.
    private void EnsureSameTenant()
    {
        if (
            _tenant is not null
            && AmbientTenant.Current.Key is { } current
            && current != _tenant
            && _caller
                .Catalog?.Apps.GetValueOrDefault(FunctionAddress.Parse(_function).App)
                ?.Manifest
                is { Tenancy: not null } app
            && TenantSettings.Respell(current, app.KeyType)
                != TenantSettings.Respell(_tenant, app.KeyType)
        )
        {
            throw new InvalidOperationException(
                $"The workflow '{Id}' of '{_function}' belongs to the tenant '{FairnessKeys.Of(_tenant)}', "
                    + $"but the code runs for '{FairnessKeys.Of(current)}'. Use its handle in a "
                    + "TenantScope of its tenant."
            );
        }
    }
}
