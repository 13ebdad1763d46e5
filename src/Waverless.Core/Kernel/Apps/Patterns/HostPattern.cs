using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Waverless.Apps;

/// <summary>An entry of <c>http_out</c>: a name, a wildcard, an address or a range, with a port.</summary>
/// <param name="Name">Lowercase ASCII name. Begins with a dot for a wildcard. Null for addresses.</param>
/// <param name="Network">Addresses of the entry. Null for a name.</param>
/// <param name="Port">A port, <see cref="DefaultPorts"/> or <see cref="AnyPort"/>.</param>
internal sealed record HostPattern(string? Name, IPNetwork? Network, int Port)
{
    /// <summary>Ports 80 and 443.</summary>
    public const int DefaultPorts = 0;
    public const int AnyPort = -1;

    public const string Expected =
        "a host such as example.org, *.example.org, example.org:8443, localhost:*, [::1]:8080 or "
        + "10.0.0.0/8, without a scheme";

    private const int NameLengthMax = 253;
    private const int LabelLengthMax = 63;

    /// <summary>Whether the entry names addresses, and can therefore allow private addresses.</summary>
    public bool HasAddresses => Name is null || IsLocalhost(Name);

    /// <summary>Returns null if a host is valid, otherwise a description of the expected format.</summary>
    public static string? Validate(string text) => Parse(text) is null ? Expected : null;

    /// <summary>Returns null if the text is invalid.</summary>
    public static HostPattern? Parse(string text)
    {
        var colon = text.IndexOf(':', text.LastIndexOf(']') + 1);
        var host = colon < 0 ? text : text[..colon];
        if ((colon < 0 ? DefaultPorts : ParsePort(text[(colon + 1)..])) is not { } port)
        {
            return null;
        }

        if (ParseNetwork(host) is { } network)
        {
            return new(null, network, port);
        }

        var isWildcard = host.StartsWith("*.", StringComparison.Ordinal);
        return NormalizeName(isWildcard ? host[2..] : host) is { } name
            ? new(isWildcard ? $".{name}" : name, null, port)
            : null;
    }

    /// <summary>Returns a name in lowercase ASCII without a final dot. Null if it is invalid.</summary>
    public static string? NormalizeName(string name)
    {
        try
        {
            name = name.All(char.IsAscii)
                ? name
                : new IdnMapping().GetAscii(name.ToLowerInvariant());
        }
        catch (ArgumentException)
        {
            return null;
        }

        name = name.EndsWith('.') ? name[..^1] : name;
        return name.Length <= NameLengthMax && name.Split('.').All(IsLabel)
            ? name.ToLowerInvariant()
            : null;
    }

    /// <summary>Parses an address without a zone. Null if the text is no such address.</summary>
    public static IPAddress? ParseAddress(string text) =>
        !text.Contains('%', StringComparison.Ordinal) && IPAddress.TryParse(text, out var address)
            ? Unmap(address)
            : null;

    /// <summary>Returns the IPv4 address for an address such as <c>::ffff:10.0.0.1</c>.</summary>
    public static IPAddress Unmap(IPAddress address) =>
        address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;

    public static bool IsLocalhost(string name) =>
        name == "localhost" || name.EndsWith(".localhost", StringComparison.Ordinal);

    /// <summary>Returns whether the entry allows a name from <see cref="NormalizeName"/>.</summary>
    public bool Matches(string name, int port) =>
        HasPort(port)
        && (Name is ['.', ..] ? name.EndsWith(Name, StringComparison.Ordinal) : name == Name);

    /// <summary>Returns whether the entry is an address or a range that contains an address.</summary>
    public bool Matches(IPAddress address, int port) =>
        HasPort(port) && Network?.Contains(address) == true;

    /// <summary>Returns whether a name may resolve to an address because of this entry.</summary>
    public bool Reaches(IPAddress address, int port) =>
        Name is null
            ? Matches(address, port)
            : HasAddresses
                && HasPort(port)
                && (address.Equals(IPAddress.Loopback) || address.Equals(IPAddress.IPv6Loopback));

    /// <summary>Returns whether this entry allows everything that another entry allows.</summary>
    public bool Covers(HostPattern other)
    {
        var port = other.Port;
        return other.Network is { } network
            ? Matches(network.BaseAddress, port) && Network?.PrefixLength <= network.PrefixLength
            : Matches(other.Name!, port);
    }

    private bool HasPort(int port) =>
        Port == port || Port == AnyPort || (Port == DefaultPorts && port is 80 or 443);

    private static int? ParsePort(string text) =>
        text == "*" ? AnyPort
        : ParseNumber(text) is > 0 and var port ? port
        : null;

    private static int? ParseNumber(string text) =>
        ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : null;

    private static IPNetwork? ParseNetwork(string text)
    {
        var parts = text.Split('/', 2);
        if (ParseAddress(parts[0]) is not { } address)
        {
            return null;
        }

        var bitsMax = address.AddressFamily == AddressFamily.InterNetwork ? 32 : 128;
        var bits = parts.Length == 1 ? bitsMax : ParseNumber(parts[1]);
        return
            bits <= bitsMax
            && IPNetwork.TryParse($"{address}/{bits}", out var network)
            && network.BaseAddress.Equals(address)
            ? network
            : null;
    }

    private static bool IsLabel(string label) =>
        label.Length is > 0 and <= LabelLengthMax
        && label[0] != '-'
        && label[^1] != '-'
        && label.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_');
}
