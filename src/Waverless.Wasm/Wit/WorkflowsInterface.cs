using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Platform;
using Waverless.Workflows;

namespace Waverless.Wasm.Wit;

/// <summary>Implements <c>waverless:platform/workflows</c>.</summary>
internal static class WorkflowsInterface
{
    internal static void Declare(WitInterface wit)
    {
        wit.AddTraits = PlatformWorld.AllowSends;
        wit.Use(PlatformWorld.Types, "failure");
        wit.Use(PlatformWorld.Store, "batch");
        wit.Type(
            "workflow-options",
            "record { id: option<string>, delay: option<u64>, partition-key: option<string>, "
                + "fairness-key: option<string>, restart: option<bool> }"
        );
        wit.Function(
            "start",
            "(target: string, input: string, options: option<workflow-options>, batch: "
                + "option<borrow<batch>>) -> result<string, failure>",
            Fallible.Write(Start)
        );
        wit.Function(
            "signal",
            "(target: string, id: string, name: string, data: string, batch: option<borrow<batch>>)"
                + " -> result<_, failure>",
            Fallible.Write(Signal)
        );
        wit.Function(
            "cancel",
            "(target: string, id: string, batch: option<borrow<batch>>) -> result<_, failure>",
            Fallible.Write(Cancel)
        );
    }

    private static WitValue Start(GuestBatch batch, ReadOnlySpan<WitValue> arguments)
    {
        var given = arguments[2];
        var options = new WorkflowOptions
        {
            Id = given.OptionAt(0).TextOrNull(),
            Delay = GuestArguments.Duration(given.OptionAt(1).NumberOrNull(), "delay"),
            PartitionKey = given.OptionAt(2).TextOrNull(),
            FairnessKey = given.OptionAt(3).TextOrNull(),
            RestartIfEnded = given.OptionAt(4).IsTrue(),
        };
        return batch.StartWorkflow(arguments[0].ToText(), arguments[1].Span, options);
    }

    private static WitValue Signal(GuestBatch batch, ReadOnlySpan<WitValue> arguments)
    {
        batch.SignalWorkflow(
            arguments[0].ToText(),
            arguments[1].ToText(),
            arguments[2].ToText(),
            arguments[3].Span
        );
        return default;
    }

    private static WitValue Cancel(GuestBatch batch, ReadOnlySpan<WitValue> arguments)
    {
        batch.CancelWorkflow(arguments[0].ToText(), arguments[1].ToText());
        return default;
    }
}
