namespace Waverless.Scripts.Engine;

/// <summary>Kinds of messages from the guest library to the host. The host also compiles this file.</summary>
internal enum MessageKind
{
    /// <summary>Starts an operation. The number is its id.</summary>
    Begin,

    /// <summary>Runs an operation that never waits. The host overwrites the message with the reply.</summary>
    Ask,

    /// <summary>Logs the text. The number is the level.</summary>
    Log,

    /// <summary>The function has returned the body. The number is 1 for bytes and 0 for JSON.</summary>
    Returned,

    /// <summary>The function has failed. The number is a <see cref="FailureKind"/>.</summary>
    Failed,
}

internal enum FailureKind
{
    Exception,
    BadPayload,
    OutOfMemory,
    StackExhausted,
}

/// <summary>The work that is done before a script's image is taken.</summary>
internal enum Preparation
{
    Load,
    Methods,
    MethodsAndJson,
}

/// <summary>A range of the sandbox's memory.</summary>
internal readonly record struct Slice(int Address, int Length);

/// <summary>Arguments of a call between the host and the guest library, in either direction.</summary>
internal readonly record struct Message(
    int Number,
    int Flag = 0,
    Slice Text = default,
    Slice Json = default,
    Slice Body = default
);
