namespace Waverless.Cli;

/// <summary>Exit codes of the tool. Scripts rely on them, and docs/reference/cli.md lists them too.</summary>
internal enum ExitCode
{
    /// <summary>The command succeeded.</summary>
    Ok = 0,

    /// <summary>The command failed. The message contains the reason.</summary>
    Failed = 1,

    /// <summary>The command line is invalid, and nothing was done.</summary>
    Usage = 2,

    /// <summary>No node responds at the address.</summary>
    Unreachable = 3,

    /// <summary>
    /// The node refused the request because of the API key or the node's current state.
    /// </summary>
    Refused = 4,

    /// <summary>The requested object does not exist.</summary>
    NotFound = 5,

    /// <summary>The time limit was reached.</summary>
    TimedOut = 6,

    /// <summary>The command was interrupted by Ctrl+C.</summary>
    Interrupted = 130,
}
