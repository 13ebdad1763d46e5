using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Workflows;

/// <summary>Creates and checks the restarts that carry an event.</summary>
/// <remarks>
/// The payload remains the input, so the message gets its key, tenant and route like any other start.
/// </remarks>
internal sealed class StartingEvents(CommitPipeline commits) : IMessageStage
{
    /// <summary>Returns the options of the restart that carries an event.</summary>
    /// <exception cref="ArgumentException">The options have another id, or a delay.</exception>
    public static WorkflowOptions OptionsOf(string id, WorkflowOptions? options)
    {
        ArgumentNullException.ThrowIfNull(id);
        options ??= new();
        return (options.Id ?? id) == id && options.Delay == TimeSpan.Zero
            ? options with
            {
                Id = id,
                RestartIfEnded = true,
            }
            : throw new ArgumentException(
                $"The options for the workflow '{id}' have another id or a delay. Omit Id and Delay. To "
                    + "delay the work, call Sleep in the workflow.",
                nameof(options)
            );
    }

    /// <summary>Throws if a caller has omitted the data, so that a later argument took its place.</summary>
    public static void DemandData<T>(T data)
    {
        if (data is WorkflowOptions or CancellationToken)
        {
            throw new ArgumentException(
                $"{typeof(T).Name} cannot be the data of an event. Pass the data, such as \"\", before it.",
                nameof(data)
            );
        }
    }

    /// <summary>Returns a restart that carries an event.</summary>
    public static Message Combine(Message restart, Message raised) =>
        restart with
        {
            Request = WorkflowMessage
                .Restart.WithEvent(
                    WorkflowInput.Decode(raised.Request.Span)!.Name,
                    raised.Payload.Span
                )
                .Encode(),
        };

    /// <summary>Returns the restart that covers the later events of an id in a transaction.</summary>
    /// <param name="restart">The result for the earlier messages. Null if there is no such restart.</param>
    /// <param name="message">The next message to the id.</param>
    public static Message? Follow(Message? restart, Message message) =>
        WorkflowInput.Decode(message.Request.Span) switch
        {
            { Stops: true } => null,
            var input when input == WorkflowMessage.Restart && !message.Options.HasDelay => restart
                ?? message,
            _ => restart,
        };

    /// <summary>Returns whether a message is an event that the run of a restart would accept.</summary>
    public static bool CanCombine(Message restart, Message message) =>
        WorkflowInput.Decode(message.Request.Span) is { Kind: WorkflowInputKind.Event } raised
        && (raised.SenderKey ?? restart.PartitionKey) == restart.PartitionKey;

    public IReadOnlyList<Message> Bind(CatalogSnapshot catalog, string app, in CommitOrigin origin)
    {
        var messages = origin.Messages!;
        if (messages.Count < 2 || !HasStart(messages))
        {
            return messages;
        }

        var ids = new Dictionary<(FunctionAddress, string), (Message? Restart, int Last)>();
        var combined = new List<Message>(messages.Count);
        foreach (var message in messages)
        {
            if (message is not { IsAddressed: true, Home: null })
            {
                combined.Add(message);
                continue;
            }

            var id = (catalog.CurrentOf(message.Resolve(app)), message.Options.OrderingKey!);
            var (restart, last) = ids.GetValueOrDefault(id);
            if (restart is null || !CanCombine(restart, message))
            {
                combined.Add(message);
            }
            else if (combined[last].Request.Span.SequenceEqual(restart.Request.Span))
            {
                // A restart of its own would begin an empty run after the run that reads the event.
                combined[last] = Combine(combined[last], message);
                continue;
            }
            else
            {
                combined.Add(Combine(restart, message));
            }

            ids[id] = (Follow(restart, message), combined.Count - 1);
        }

        return combined;
    }

    public MessageRejection? Refuse(string app, Message message)
    {
        if (
            !WorkflowInput.IsStartIn(message.Request.Span)
            || WorkflowInput.Decode(message.Request.Span) is not { CarriesEvent: true } input
        )
        {
            return null;
        }

        // The data is in the header of the start, and only a payload can become an object.
        var raised = new Message(message.Target, input.ReadEvent().Data, MessageOptions.Default);
        return raised.IsLarge
            ? new(
                InvocationStatus.TooLarge,
                $"An event that is sent with the start of '{message.Resolve(app)}' has "
                    + $"{raised.Payload.Length} bytes; expected at most {MessageLimits.PayloadBytesMax}. "
                    + "Raise the event after the start has been committed."
            )
            : MessageRejection.Of(commits.Catalog, app, sender: null, raised);
    }

    private static bool HasStart(IReadOnlyList<Message> messages)
    {
        for (var index = 0; index < messages.Count; index++)
        {
            if (WorkflowInput.IsStartIn(messages[index].Request.Span))
            {
                return true;
            }
        }

        return false;
    }
}
