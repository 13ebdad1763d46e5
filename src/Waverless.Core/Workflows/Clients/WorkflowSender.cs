using Waverless.Flow;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Kv.Messages;
using Waverless.Runtime;

namespace Waverless.Workflows;

/// <summary>Creates the messages that an invocation sends to workflows.</summary>
internal readonly struct WorkflowSender(IInvocationHost node, Invocation call)
{
    /// <summary>Adds the start of a workflow to a batch, and returns the workflow's id.</summary>
    public string AddStart(
        KvBatch batch,
        string function,
        ReadOnlyMemory<byte> json,
        WorkflowOptions? options
    )
    {
        var host =
            (node as INodeHost)?.Workflows
            ?? throw new NotSupportedException("This host does not support workflows.");
        var id = options?.Id ?? host.Records.NewKey();
        var restarts = options?.RestartIfEnded == true;
        var delay = options?.Delay ?? default;
        var start =
            delay > TimeSpan.Zero
                ? WorkflowMessage.StartOf(host.Records.Now) with
                {
                    Name = WorkflowMessage.Announced,
                }
            : restarts ? WorkflowMessage.Restart
            : new(WorkflowInputKind.Start);
        var message = WorkflowMessage.Bind(
            WorkflowMessage.Create(function, id, start, json, delay),
            options,
            host.Catalog,
            host.Records,
            call
        );
        if (delay > TimeSpan.Zero)
        {
            // The workflow must accept events and cancellations during the delay, and needs a
            // status record to do so. Send an extra message that creates the record immediately.
            batch.Add(
                message with
                {
                    Payload = restarts ? message.Payload : default,
                    Options = message.Options with { Delay = TimeSpan.Zero },
                    Request = WorkflowMessage
                        .Announce(start.Step, restarts ? delay : null)
                        .Encode(),
                }
            );
        }

        batch.Add(message);
        return message.Options.OrderingKey!;
    }

    /// <summary>
    /// Gives a message the key of its workflow if the sender's key is paused. Otherwise, the message would
    /// hold back a workflow of another key.
    /// </summary>
    /// <param name="message">An event or a cancellation.</param>
    /// <param name="cancellation">Returns the token. Called only if the workflow must be read.</param>
    public async ValueTask<Message> WithoutPausedKeyAsync(
        Message message,
        Func<CancellationToken> cancellation
    )
    {
        var target = message.Resolve(call.Address.App);
        if (
            (AmbientContext.Current?.NamedKey ?? call.FairnessKey) is not { } key
            || node is not INodeHost { Workflows: var host }
            || !host.Rules.IsPaused(target, key)
            || !host.Catalog.Apps.TryGetValue(target.App, out var app)
        )
        {
            return message;
        }

        try
        {
            var location = new WorkflowLocation(
                host.Engine,
                app.Partitions,
                target,
                message.Options.OrderingKey!
            );
            await location.ReadAsync(cancellation());
            return location.Status is { } workflow
                ? WorkflowMessage.InFlowOf(workflow, message)
                : message;
        }
        catch (StorageException failure)
        {
            throw host.ToException(failure);
        }
    }
}
