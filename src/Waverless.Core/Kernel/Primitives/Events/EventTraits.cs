namespace Waverless.Events;

/// <summary>The rules for order, admission and completion that a stored event asks for.</summary>
/// <remarks>
/// Traits depend only on the record, because lanes load events before their functions are deployed.
/// </remarks>
[Flags]
internal enum EventTraits : byte
{
    None = 0,

    /// <summary>The message can create its receiver.</summary>
    Starts = 1,

    /// <summary>The message is for an existing receiver, so quotas and keys do not apply to it.</summary>
    Continues = 2,

    /// <summary>
    /// The ordering key is the id of a receiver, such as a workflow, and is unique in the whole app.
    /// </summary>
    Addressed = Starts | Continues,

    /// <summary>The message ends its receiver.</summary>
    Stops = 4,

    /// <summary>The message ends its receiver without running the receiver's code.</summary>
    Terminates = 8,

    /// <summary>The message answers its receiver, and needs no order among the sender's messages.</summary>
    Replies = 16,

    /// <summary>The event's completion stores or sends the result, so the event runs alone.</summary>
    KeepsResult = 32,

    /// <summary>The event stands for the earlier events of its key, and later ones can replace it.</summary>
    Merged = 64,

    /// <summary>The sender looks the event up by its ordering key, also while it is only on disk.</summary>
    Findable = 128,
}
