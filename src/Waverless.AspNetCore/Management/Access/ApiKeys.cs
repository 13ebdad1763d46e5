using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;

namespace Waverless.AspNetCore.Management;

/// <summary>
/// The configured API keys. Only their hashes are kept, and they are compared in constant time.
/// </summary>
internal sealed class ApiKeys
{
    private const string Bearer = "Bearer ";
    private const string Header = "X-Api-Key";

    private readonly (byte[] Hash, Caller Caller)[] _keys;

    /// <summary>Stores the hashes of the configured keys.</summary>
    /// <param name="keys">Keys without a name. They have all permissions.</param>
    /// <param name="named">Keys with a name and a role.</param>
    public ApiKeys(IEnumerable<string> keys, IEnumerable<ManagementKey> named)
    {
        var all = keys.Select(key => new ManagementKey(Caller.Unnamed, key, ManagementRole.Deploy))
            .Concat(named)
            .ToList();
        if (all.Exists(key => string.IsNullOrWhiteSpace(key.Key)))
        {
            throw new ArgumentException(
                "WaverlessHttpOptions.ApiKeys or Keys contains an empty key. "
                    + "Use long, random keys."
            );
        }

        if (all.Exists(key => string.IsNullOrWhiteSpace(key.Name)))
        {
            throw new ArgumentException(
                "WaverlessHttpOptions.Keys contains an unnamed key. Name each key after its owner."
            );
        }

        _keys = [.. all.Select(key => (Hash(key.Key), new Caller(key.Name, key.Role)))];
    }

    public bool IsEmpty => _keys.Length == 0;

    /// <summary>Returns the API key of a request. Null if the request has none.</summary>
    public static string? Of(HttpRequest request)
    {
        var authorization = request.Headers.Authorization.ToString();
        if (authorization.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase))
        {
            return authorization[Bearer.Length..].Trim();
        }

        return request.Headers.TryGetValue(Header, out var key) ? key.ToString() : null;
    }

    /// <summary>
    /// Returns the caller that a key belongs to. Null if the key is unknown. The time taken does
    /// not depend on the key.
    /// </summary>
    public Caller? Find(string key)
    {
        var hash = Hash(key);
        Caller? found = null;
        foreach (var (known, caller) in _keys)
        {
            found = CryptographicOperations.FixedTimeEquals(known, hash) ? caller : found;
        }

        return found;
    }

    private static byte[] Hash(string key) => SHA256.HashData(Encoding.UTF8.GetBytes(key));
}
