namespace Waverless.Apps;

/// <summary>Kinds of triggers that can start a function.</summary>
internal enum GraphStartKind
{
    /// <summary>An HTTP request.</summary>
    Http,

    /// <summary>A call by another function.</summary>
    Rpc,

    /// <summary>A write to a key.</summary>
    Set,

    /// <summary>A write to a key that did not exist.</summary>
    New,

    /// <summary>The deletion of a key.</summary>
    Delete,

    /// <summary>A message.</summary>
    Message,

    /// <summary>A timer.</summary>
    Timer,

    /// <summary>A dead letter of another function.</summary>
    DeadLetter,

    /// <summary>A write that completes a set of keys.</summary>
    AllKeys,

    /// <summary>A message from another system, such as a broker.</summary>
    Source,

    /// <summary>A call by an agent.</summary>
    Tool,
}
