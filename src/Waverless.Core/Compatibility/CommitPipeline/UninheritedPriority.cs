using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Compatibility;

/// <summary>Keeps a message without keys from passing its own priority on to later work.</summary>
internal sealed class UninheritedPriority : IMessageStage
{
    public void Prepare(ref MessageEvent draft, Commit commit)
    {
        var (message, record) = (draft.Message, draft.Record);
        if (record.Context.Priority == draft.Inherited.Priority)
        {
            return;
        }

        var sender = message.HasFinalKey
            ? draft.Inherited with
            {
                FairnessKey = null,
            }
            : draft.Inherited;
        if (
            message.Options.FairnessKey is null
            && !sender.HasNamedKey
            && !draft.App.Manifest.IsKeyed
        )
        {
            draft.Record = record with
            {
                Context = record.Context with { Priority = EventPosition.NormalPriority },
            };
        }
    }
}
