namespace Waverless.Locks;

/// <summary>How a wait in a deadlock ends.</summary>
internal enum Remedy
{
    /// <summary>The awaited operation fails with the description of the deadlock.</summary>
    Fail,

    /// <summary>The waiter continues. The blocker can then have a conflict.</summary>
    Revoke,

    /// <summary>The waiter's run ends with a conflict.</summary>
    RunAgain,

    /// <summary>Like <see cref="RunAgain"/>, and the next run first takes the awaited resource.</summary>
    ClaimFirst,
}
