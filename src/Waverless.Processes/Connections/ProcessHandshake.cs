using System.Security.Cryptography;
using System.Text;
using Waverless.Processes.Http;
using Waverless.Processes.Wire;

namespace Waverless.Processes.Connections;

/// <summary>Values that a process must send in its first frame in order to be accepted.</summary>
/// <param name="App">Name of the app.</param>
/// <param name="Secret">
/// Secret that was passed only to this process. Null if the process supports no secret and is
/// identified only by the path of the socket.
/// </param>
/// <param name="Functions">
/// Functions in the manifest that the node calls through the protocol.
/// </param>
/// <param name="NeedsEndpoint">
/// Whether the process must run an HTTP server, because some functions receive their requests
/// directly through HTTP.
/// </param>
internal sealed record ProcessHandshake(
    string App,
    string? Secret,
    IReadOnlyList<string> Functions,
    bool NeedsEndpoint
)
{
    /// <summary>Version of the process protocol.</summary>
    public const uint Protocol = 1;

    /// <summary>Generates a secret for one process.</summary>
    public static string NewSecret() =>
        Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(32));

    /// <summary>Returns whether the process has sent the right secret.</summary>
    public bool HasValidSecret(Hello hello) =>
        Secret is null
        || CryptographicOperations.FixedTimeEquals(
            Encoding.UTF8.GetBytes(hello.Secret),
            Encoding.UTF8.GetBytes(Secret)
        );

    /// <summary>
    /// Validates the first frame that a process sends. Returns the reason for rejecting the frame, or
    /// null if it is valid.
    /// </summary>
    public string? Validate(Hello hello)
    {
        if (hello.Protocol != Protocol)
        {
            return $"The process uses version {hello.Protocol} of the protocol; expected "
                + $"{Protocol}.";
        }

        if (hello.App != App)
        {
            return $"The process belongs to the app '{hello.App}'; expected '{App}'.";
        }

        if (NeedsEndpoint && hello.Endpoint.Length == 0)
        {
            return "The process has no HTTP endpoint; expected one for its functions with 'call: "
                + "direct'.";
        }

        if (hello.Endpoint.Length > 0 && HttpAddress.Parse(hello.Endpoint) is null)
        {
            return $"The endpoint of the process is '{hello.Endpoint}'; expected "
                + $"{HttpAddress.Expected}.";
        }

        var missing = Functions.Except(hello.Functions, StringComparer.Ordinal).ToList();
        return missing.Count == 0
            ? null
            : $"The process does not have {Names(missing)}, which the manifest declares; it has "
                + $"{(hello.Functions.Count == 0 ? "nothing" : Names(hello.Functions))}.";
    }

    private static string Names(IEnumerable<string> functions) =>
        string.Join(", ", functions.Select(function => $"'{function}'"));
}
