using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Platform;

namespace Waverless.Wasm.Wit;

/// <summary>Implements <c>waverless:platform/messages</c>.</summary>
internal static class MessagesInterface
{
    internal static void Declare(WitInterface wit)
    {
        wit.AddTraits = PlatformWorld.AllowSends;
        wit.Use(PlatformWorld.Types, "failure", "priority");
        wit.Use(PlatformWorld.Store, "batch");
        wit.Type("debounce", "record { key: string, quiet: u64, delay-max: u64 }");
        wit.Type(
            "message-options",
            "record { delay: option<u64>, priority: option<priority>, idempotency-key: "
                + "option<string>, ordering-key: option<string>, partition-key: option<string>, "
                + "fairness-key: option<string>, debounce: option<debounce> }"
        );
        wit.Type(
            "job-options",
            "record { delay: option<u64>, priority: option<priority>, ordering-key: option<string>,"
                + " partition-key: option<string>, fairness-key: option<string>, on-success: "
                + "option<string>, on-failure: option<string> }"
        );
        wit.Function(
            "send",
            "(target: string, payload: list<u8>, options: option<message-options>, batch: "
                + "option<borrow<batch>>) -> result<_, failure>",
            Fallible.Write(Send)
        );
        wit.Function(
            "enqueue-job",
            "(target: string, payload: list<u8>, options: option<job-options>, batch: "
                + "option<borrow<batch>>) -> result<string, failure>",
            Fallible.Write(EnqueueJob)
        );
    }

    private static WitValue Send(GuestBatch batch, ReadOnlySpan<WitValue> arguments)
    {
        var given = arguments[2];
        var options = new MessageOptions
        {
            Delay = GuestArguments.Duration(given.OptionAt(0).NumberOrNull(), "delay"),
            NamedPriority = GuestArguments.Priority(given.OptionAt(1).CaseOrNull()),
            IdempotencyKey = given.OptionAt(2).TextOrNull(),
            OrderingKey = given.OptionAt(3).TextOrNull(),
            PartitionKey = given.OptionAt(4).TextOrNull(),
            FairnessKey = given.OptionAt(5).TextOrNull(),
            Debounce = given.OptionAt(6) is { IsSome: true } some ? ToDebounce(some.Payload) : null,
        };
        batch.Send(arguments[0].ToText(), arguments[1].Span, options);
        return default;
    }

    private static WitValue EnqueueJob(GuestBatch batch, ReadOnlySpan<WitValue> arguments)
    {
        var given = arguments[2];
        var options = new JobOptions
        {
            Delay = GuestArguments.Duration(given.OptionAt(0).NumberOrNull(), "delay"),
            NamedPriority = GuestArguments.Priority(given.OptionAt(1).CaseOrNull()),
            OrderingKey = given.OptionAt(2).TextOrNull(),
            PartitionKey = given.OptionAt(3).TextOrNull(),
            FairnessKey = given.OptionAt(4).TextOrNull(),
            Then = given.OptionAt(5).TextOrNull(),
            OnFailure = given.OptionAt(6).TextOrNull(),
        };
        return batch.EnqueueJob(arguments[0].ToText(), arguments[1].Span, options);
    }

    private static Debounce ToDebounce(WitValue debounce) =>
        new(
            debounce[0].ToText(),
            GuestArguments.Duration(debounce[1].ToNumber(), "quiet period"),
            GuestArguments.Duration(debounce[2].ToNumber(), "longest delay")
        );
}
