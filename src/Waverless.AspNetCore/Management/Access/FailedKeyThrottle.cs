using System.Net;
using System.Net.Sockets;

namespace Waverless.AspNetCore.Management;

/// <summary>
/// Counts wrong keys per address to prevent guessing. After too many wrong keys from an address,
/// all keys from it are rejected until the current minute ends. Thread-safe.
/// </summary>
internal sealed class FailedKeyThrottle(TimeProvider time)
{
    /// <summary>
    /// Maximum number of wrong API keys from one address per minute. Once the limit is reached, all
    /// keys from that address are rejected until the minute ends.
    /// </summary>
    public const int PerMinuteMax = 10;

    /// <summary>
    /// Maximum number of addresses counted separately. All further addresses share one count.
    /// </summary>
    public const int AddressesMax = 1_024;

    private const int NetworkBytes = 8;

    private readonly Lock _lock = new();
    private readonly Dictionary<IPAddress, int> _counts = [];
    private long _minute;

    /// <summary>
    /// Finds the caller that an API key belongs to, unless too many wrong keys came from
    /// <paramref name="address"/>. Concurrent requests are checked one at a time, so they cannot exceed
    /// the limit.
    /// </summary>
    /// <returns>False if the key was not checked because the address is blocked.</returns>
    public bool TryFind(IPAddress? address, string key, ApiKeys keys, out Caller? caller)
    {
        lock (_lock)
        {
            AdvanceWindow();
            var place = BucketOf(address);
            var count = _counts.GetValueOrDefault(place);
            if (count >= PerMinuteMax)
            {
                caller = null;
                return false;
            }

            caller = keys.Find(key);
            if (caller is null)
            {
                _counts[place] = count + 1;
            }

            return true;
        }
    }

    private void AdvanceWindow()
    {
        var minute = time.GetUtcNow().ToUnixTimeSeconds() / 60;
        if (minute != _minute)
        {
            _minute = minute;
            _counts.Clear();
        }
    }

    private IPAddress BucketOf(IPAddress? address)
    {
        var place = address is null ? IPAddress.None : NetworkOf(address);
        return _counts.Count < AddressesMax || _counts.ContainsKey(place) ? place : IPAddress.None;
    }

    /// <summary>
    /// Returns the /64 network of an IPv6 address, because a client usually controls all of it.
    /// </summary>
    private static IPAddress NetworkOf(IPAddress address)
    {
        if (address.IsIPv4MappedToIPv6 || address.AddressFamily != AddressFamily.InterNetworkV6)
        {
            return address;
        }

        var bytes = address.GetAddressBytes();
        bytes.AsSpan(NetworkBytes).Clear();
        return new IPAddress(bytes);
    }
}
