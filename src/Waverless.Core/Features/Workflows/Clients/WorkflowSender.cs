using Waverless.Apps;
using Waverless.Flow;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Workflows;

/// <summary>Creates the messages that an invocation sends to workflows.</summary>
internal readonly struct WorkflowSender(IInvocationHost node, Invocation call)
{
    /// <summary>Adds the start of a workflow to a batch, and returns the workflow's id.</summary>
    public ValueTask<string> AddStartAsync(
        KvBatch batch,
        string function,
        ReadOnlyMemory<byte> json,
        WorkflowOptions? options,
        Func<CancellationToken> cancellation
    )
    {
        var host =
            (node as INodeHost)?.Workflows
            ?? throw new NotSupportedException("This host does not support workflows.");
        var id = options?.Id ?? host.Records.NewKey();
        var restarts = options?.RestartIfEnded == true;
        var delay = options?.Delay ?? default;
        var start =
            delay > TimeSpan.Zero ? DelayedStarts.StartAt(host.Records.Now)
            : restarts ? WorkflowMessage.Restart
            : new(WorkflowInputKind.Start);
        var message = WorkflowMessage.Bind(
            WorkflowMessage.Create(function, id, start, json, delay),
            options,
            host.Catalog,
            host.Records,
            call,
            host.TenantContext
        );
        var target = message.Resolve(call.Address.App);
        return AddAsync();

        // Invalid arguments throw before the first await.
        async ValueTask<string> AddAsync()
        {
            message = options?.Id is null
                ? message
                : await WithStoredIdAsync(host, message, cancellation);
            if (
                options?.Id is not null
                && host.Catalog.TryFind(target.App, target.Function, out var deployed)
                && await FindAsync(host, deployed, message, cancellation()) is { } existing
            )
            {
                Demand(
                    host,
                    message,
                    KeyConflicts.Find(
                        deployed,
                        existing,
                        restarts ? WorkflowMessage.Restart : start,
                        message.PartitionKey
                    )
                );
                if (!restarts)
                {
                    // An outage could hold the duplicate until the status has expired.
                    return ReusedIds.Find(existing, json) is { } reused
                        ? throw new InvocationRefusedException(
                            InvocationStatus.IdempotencyKeyReused,
                            reused
                        )
                        : id;
                }
            }

            if (delay > TimeSpan.Zero)
            {
                batch.Add(DelayedStarts.AnnouncementOf(message, start, restarts));
            }

            batch.Add(message);
            return WorkflowIds.Local(message.Options.OrderingKey!);
        }
    }

    /// <summary>Returns a restart that carries an event.</summary>
    public async ValueTask<Message> CombineAsync(
        string function,
        ReadOnlyMemory<byte> json,
        Message raised,
        WorkflowOptions? options,
        Func<CancellationToken> cancellation
    )
    {
        var batch = new KvBatch();
        options = StartingEvents.OptionsOf(raised.Options.OrderingKey!, options);
        await AddStartAsync(batch, function, json, options, cancellation);
        return StartingEvents.Combine(batch.Messages[0], raised);
    }

    /// <summary>
    /// Adds the sender's partition key to a request. If the sender's fairness key is paused, the request gets
    /// that of its workflow. Otherwise, the request would hold back a workflow of another key.
    /// </summary>
    /// <param name="message">An event, a cancellation or a termination.</param>
    /// <param name="cancellation">Returns the token. Called only if the workflow must be read.</param>
    /// <param name="workflow">The workflow, if the caller has read its status.</param>
    /// <exception cref="InvocationRefusedException">The workflow has another partition key.</exception>
    public async ValueTask<Message> AddressAsync(
        Message message,
        Func<CancellationToken> cancellation,
        Workflow? workflow = null
    )
    {
        var target = message.Resolve(call.Address.App);
        if (
            node is not INodeHost { Workflows: var host }
            || !host.Catalog.TryFind(target.App, target.Function, out var deployed)
        )
        {
            return message;
        }

        message = workflow is null ? await WithStoredIdAsync(host, message, cancellation) : message;
        if (call.PartitionKey is { } own && host.Function.HasKeyKindOf(deployed))
        {
            var input = WorkflowInput.Decode(message.Request.Span)! with { Type = own };
            message = message with { Request = input.Encode() };
            workflow ??= await FindAsync(host, deployed, message, cancellation());
            if (
                workflow is not null
                && KeyConflicts.Find(deployed, workflow, input, null) is { } conflict
            )
            {
                Demand(host, message, conflict);
            }
        }

        return
            (AmbientContext.Current?.NamedKey ?? call.FairnessKey) is { } key
            && host.Rules.IsPaused(target, key)
            && (workflow ?? await FindAsync(host, deployed, message, cancellation())) is { } found
            ? WorkflowMessage.InFlowOf(found, message)
            : message;
    }

    private static async ValueTask<Message> WithStoredIdAsync(
        IWorkflowHost host,
        Message message,
        Func<CancellationToken> cancellation
    )
    {
        var (target, id) = (
            message.Resolve(host.Function.Address.App),
            message.Options.OrderingKey!
        );
        var tenants = new TenantWorkflows(host.Engine, host.Catalog);
        if (tenants.AppOf(target) is null || WorkflowIds.TenantOf(id) is not null)
        {
            return message;
        }

        Demand(host, message, conflict: null);
        var sender = host.TenantContext;
        var tenant = new AmbientTenant(
            message.PartitionKey ?? sender.Baggage.Tenant,
            sender.Access
        );
        try
        {
            return message.WithId(await tenants.FindIdAsync(target, id, tenant, cancellation()));
        }
        catch (StorageException failure)
        {
            throw host.ToException(failure);
        }
        catch (InvalidOperationException refused)
        {
            throw new InvocationRefusedException(
                InvocationStatus.PermissionDenied,
                refused.Message
            );
        }
    }

    // A function that may not send the message must not learn the workflow's key.
    private static void Demand(IWorkflowHost host, Message message, string? conflict)
    {
        var batch = new KvBatch();
        batch.Add(message);
        host.DemandAccess(batch);
        if (conflict is not null)
        {
            throw new InvocationRefusedException(InvocationStatus.PermissionDenied, conflict);
        }
    }

    private static async ValueTask<Workflow?> FindAsync(
        IWorkflowHost host,
        DeployedFunction target,
        Message message,
        CancellationToken ct
    )
    {
        try
        {
            var id = message.Options.OrderingKey!;
            return (
                await WorkflowLocation.FindAsync(host.Engine, host.Catalog, target.Address, id, ct)
            ).Status;
        }
        catch (StorageException failure)
        {
            throw host.ToException(failure);
        }
    }
}
