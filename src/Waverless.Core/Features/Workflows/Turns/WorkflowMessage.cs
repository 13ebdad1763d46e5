using System.Globalization;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Flow;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Workflows;

/// <summary>Creates the messages that start and control workflows.</summary>
internal static class WorkflowMessage
{
    /// <summary>Name of a delayed start whose status is created by another message.</summary>
    public const string Announced = "announced";

    /// <summary>A start that replaces a workflow that has ended.</summary>
    public static WorkflowInput Restart { get; } = new(WorkflowInputKind.Start, Name: "again");

    /// <summary>Repeats a sweep, which misses calls in a crash or in an outbox.</summary>
    public static WorkflowInput Sweep { get; } = new(WorkflowInputKind.Wake, Name: "sweep");

    /// <summary>Continues a cancelled workflow that still has to repeat interrupted steps.</summary>
    public static WorkflowInput Repeat { get; } = new(WorkflowInputKind.Wake, Name: "repeat");

    /// <summary>Returns a delayed start that applies only to the status with a creation time.</summary>
    public static WorkflowInput StartOf(DateTimeOffset createdAt) =>
        new(WorkflowInputKind.Start, createdAt.ToUnixTimeMilliseconds());

    /// <summary>Returns the input that creates the status of a delayed workflow.</summary>
    /// <param name="createdMs">Creation time of the workflow in Unix milliseconds.</param>
    /// <param name="restartDelay">The delay, if the workflow replaces an ended one. Otherwise null.</param>
    public static WorkflowInput Announce(long createdMs, TimeSpan? restartDelay) =>
        new(WorkflowInputKind.Announce, createdMs, restartDelay?.ToString() ?? "");

    /// <summary>Returns the delay of an announced restart. Null for any other input.</summary>
    public static TimeSpan? RestartDelayOf(WorkflowInput input) =>
        input.Kind == WorkflowInputKind.Announce
        && TimeSpan.TryParse(input.Name, CultureInfo.InvariantCulture, out var delay)
            ? delay
            : null;

    /// <summary>Converts a start to one that replaces only a cancelled or terminated run.</summary>
    public static Message AfterStop(Message start, long nowMs)
    {
        var input =
            start.Options.Delay > TimeSpan.Zero ? Announce(nowMs, start.Options.Delay) : Restart;
        return start with
        {
            Options = start.Options with { Delay = TimeSpan.Zero },
            Request = (input with { Type = WorkflowInput.IfStopped }).Encode(),
        };
    }

    /// <summary>Creates the message that starts a workflow.</summary>
    /// <exception cref="ArgumentException">The address, the id or the delay is invalid.</exception>
    public static Message Start(
        string function,
        string id,
        ReadOnlyMemory<byte> input,
        TimeSpan delay = default
    ) => Create(function, id, new WorkflowInput(WorkflowInputKind.Start), input, delay);

    /// <summary>Returns a start with its partition key and, if its id is generated, its stored id.</summary>
    /// <exception cref="ArgumentException">The options have a key, but the app declares none.</exception>
    public static Message Bind(
        Message start,
        WorkflowOptions? options,
        CatalogSnapshot catalog,
        JobRecords ids,
        Invocation? sender,
        in WorkContext context
    )
    {
        var app = sender?.Address.App ?? start.Target.App;
        var target = catalog.Apps.GetValueOrDefault(start.Resolve(app).App);
        if (options?.PartitionKey is { } given)
        {
            ArgumentException.ThrowIfNullOrEmpty(given, nameof(options));
            start = target is { Manifest.IsKeyed: false }
                ? throw new ArgumentException(
                    $"The app of '{start.Resolve(app)}' declares no partition key. Omit PartitionKey.",
                    nameof(options)
                )
                : start with
                {
                    Options = start.Options with { PartitionKey = given },
                };
        }

        if (options?.OwnTags is { Text: not null } tags)
        {
            var baggage = tags.Over(start.Options.Baggage);
            start = start with { Options = start.Options with { Baggage = baggage } };
        }

        start = start
            .WithDefaultKey(FairnessKeys.Checked(options?.FairnessKey))
            .Bind(catalog, app, sender?.PartitionKey, context);
        return
            options?.Id is null && start.PartitionKey is { } key && target?.Partitions is { } layout
            ? start.WithId(
                target.Manifest.Tenancy is null
                    ? WorkflowLocation.NewIdIn(layout, layout.PartitionOfValue(key), ids)
                    : WorkflowIds.Stored(key, start.Options.OrderingKey!)
            )
            : start;
    }

    /// <summary>Addresses a message to a stored id.</summary>
    public static Message WithId(this Message message, string id) =>
        id == message.Options.OrderingKey
            ? message
            : message with
            {
                Options = message.Options with { OrderingKey = id },
            };

    /// <summary>Creates a message to a workflow.</summary>
    /// <exception cref="ArgumentException">The address, the id or the delay is invalid.</exception>
    public static Message Create(
        string function,
        string id,
        WorkflowInput input,
        ReadOnlyMemory<byte> payload,
        TimeSpan delay = default
    )
    {
        ArgumentNullException.ThrowIfNull(id);
        if (WorkflowLimits.ValidateId(id) is { } reason)
        {
            throw new ArgumentException($"The workflow id '{id}' {reason}.", nameof(id));
        }

        var options = new MessageOptions { OrderingKey = id, Delay = delay };
        return Message.Create(function, payload, options) with { Request = input.Encode() };
    }

    public static Message Control(
        string function,
        string id,
        WorkflowInputKind kind,
        long step = 0,
        ReadOnlyMemory<byte> payload = default
    ) => Create(function, id, new WorkflowInput(kind, step), payload);

    /// <summary>Creates the message that sends an event to a workflow.</summary>
    /// <exception cref="ArgumentException">The address, the id or the name is invalid.</exception>
    public static Message Event(string function, string id, string name, ReadOnlyMemory<byte> data)
    {
        ArgumentNullException.ThrowIfNull(name);
        return WorkflowLimits.ValidateName(name) is { } reason
            ? throw new ArgumentException($"The event name '{name}' {reason}.", nameof(name))
            : Create(function, id, new WorkflowInput(WorkflowInputKind.Event, Name: name), data);
    }

    /// <summary>Addresses a termination to its run, so that a restart can wait for the run's end.</summary>
    public static Message AddressedTo(Workflow run, Message request) =>
        EventHeaders.Has(request.Request.Span, EventTraits.Terminates)
            ? request with
            {
                Request = new WorkflowInput(
                    WorkflowInputKind.Terminate,
                    run.CreatedAt.ToUnixTimeMilliseconds()
                ).Encode(),
            }
            : request;

    /// <summary>Gives a message the stored id, fairness key and priority of its workflow.</summary>
    public static Message InFlowOf(Workflow workflow, Message message) =>
        message with
        {
            HasFinalKey = true,
            Options = message.Options with
            {
                OrderingKey = workflow.StoredId,
                FairnessKey = workflow.Context.FairnessKey ?? workflow.PartitionKey,
                Priority = (MessagePriority)workflow.Context.Priority,
            },
        };

    /// <summary>Returns the function of a deployed workflow.</summary>
    /// <exception cref="ArgumentException">The function is not a workflow.</exception>
    public static DeployedFunction EnsureDeployed(CatalogSnapshot catalog, FunctionAddress function)
    {
        var isDeployed = catalog.TryFind(function.App, function.Function, out var found);
        if (!isDeployed || !found!.Manifest.IsWorkflow)
        {
            throw new ArgumentException(
                $"'{function}' is not {(isDeployed ? "a workflow" : "deployed")}; expected a function that "
                    + "was added with AddWorkflow."
            );
        }

        return found;
    }
}
