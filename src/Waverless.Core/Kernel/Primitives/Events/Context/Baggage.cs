using System.Collections.ObjectModel;
using System.Text;

namespace Waverless.Events;

/// <summary>Stored tags of the values in <see cref="Baggage"/>. A reader must know the odd ones.</summary>
internal enum BaggageTag : ushort
{
    /// <summary>The values of <c>CarryScoped</c>, such as the tenant, as a query string.</summary>
    Scoped = 33,

    /// <summary>A header, as its name, a space and its value. The tag can repeat.</summary>
    Header = 35,

    Caller = 36,

    /// <summary>The names of the culture and the UI culture, with a space between them.</summary>
    Culture = 38,

    /// <summary>The text of a partition key whose normal form is truncated.</summary>
    LongKey = 40,

    /// <summary>The identity of the user to which jobs belong.</summary>
    Owner = 41,

    /// <summary>A partition key from before its app was partitioned by another value.</summary>
    FormerKey = 42,

    /// <summary>The label that keeps work apart, such as a tenant, in normal form.</summary>
    Tenant = 43,

    /// <summary>The number of scripts in the chain of events that has led to the work.</summary>
    Hops = 44,

    /// <summary>
    /// The key of a job, a space, and the id of the job that it waits for. Work that inherits the value has
    /// another key, and ignores it.
    /// </summary>
    After = 45,

    /// <summary>The hash of a header that another system has sent. The tag can repeat.</summary>
    Received = 46,

    /// <summary>The text of <see cref="WorkTags"/>.</summary>
    Tags = 48,

    /// <summary>The key of a job that also runs if the job in <see cref="After"/> fails.</summary>
    AfterAnyOutcome = 50,
}

/// <summary>The values of a <see cref="WorkContext"/> that the node passes on without using them.</summary>
internal readonly record struct Baggage
{
    public const int HeadersMax = 64;

    public const int LongKeyCharsMax = 4_096;

    /// <summary>Maximum size of the names and values of all headers in UTF-8.</summary>
    public const int HeaderBytesMax = 8 * 1024;

    /// <summary>An owner that matches no user, for work whose user is ambiguous.</summary>
    public const string UnknownOwner = "\u001f";

    // The values without the tenant, sorted, each after its tag and length as two characters. One
    // string has value equality.
    private readonly string? _packed;

    public Baggage(IEnumerable<(BaggageTag Tag, string Text)> values)
    {
        List<string> parts = [];
        foreach (var (tag, text) in values)
        {
            if (tag == BaggageTag.Tenant)
            {
                Tenant = text;
            }
            else
            {
                parts.Add($"{(char)tag}{checked((char)text.Length)}{text}");
            }
        }

        parts.Sort(StringComparer.Ordinal);
        _packed = parts.Count == 0 ? null : string.Concat(parts);
    }

    public bool IsEmpty => _packed is null && Tenant is null;

    /// <summary>Whether there is a value other than the tenant.</summary>
    public bool HasOthers => _packed is not null;

    public int MemoryBytes => sizeof(char) * ((_packed?.Length ?? 0) + (2 + Tenant?.Length ?? 0));

    public string? Scoped => this[BaggageTag.Scoped];

    /// <inheritdoc cref="BaggageTag.Tenant"/>
    public string? Tenant { get; init; }

    public string? Owner => this[BaggageTag.Owner];

    /// <summary>Whether there is a required value that only tagged fields can store.</summary>
    public bool NeedsTags =>
        Tenant is not null
        || this[BaggageTag.Tags] is not null
        || (HasOthers && Values.Any(one => (int)one.Tag % 2 == 1 && one.Tag != BaggageTag.Scoped));

    public IReadOnlyDictionary<string, string> Headers =>
        this[BaggageTag.Header] is null
            ? ReadOnlyDictionary<string, string>.Empty
            : CopyHeaders().AsReadOnly();

    public IEnumerable<(BaggageTag Tag, string Text)> Values
    {
        get
        {
            var tenant = Tenant;
            for (var at = 0; at < _packed?.Length; at += 2 + _packed[at + 1])
            {
                if (tenant is not null && _packed[at] > (char)BaggageTag.Tenant)
                {
                    yield return (BaggageTag.Tenant, tenant);
                    tenant = null;
                }

                yield return ((BaggageTag)_packed[at], _packed.Substring(at + 2, _packed[at + 1]));
            }

            if (tenant is not null)
            {
                yield return (BaggageTag.Tenant, tenant);
            }
        }
    }

    public string? this[BaggageTag tag]
    {
        get
        {
            for (var at = 0; at < _packed?.Length; at += 2 + _packed[at + 1])
            {
                if (_packed[at] == (char)tag)
                {
                    return _packed.Substring(at + 2, _packed[at + 1]);
                }
            }

            return tag == BaggageTag.Tenant ? Tenant : null;
        }
    }

    /// <summary>Returns why headers cannot be sent, or null.</summary>
    public static string? FindError(IEnumerable<KeyValuePair<string, string>> headers)
    {
        var (names, bytes) = (new HashSet<string>(StringComparer.OrdinalIgnoreCase), 0L);
        foreach (var (name, value) in headers)
        {
            bytes += name.Length + Encoding.UTF8.GetByteCount(value ?? "");
            var error =
                name is "" || name.AsSpan().ContainsAnyExceptInRange('!', '~')
                    ? "has an invalid name; expected visible ASCII characters"
                : !names.Add(name) ? "is given twice. Names ignore case"
                : names.Count > HeadersMax ? $"exceeds the limit of {HeadersMax} headers"
                : bytes > HeaderBytesMax
                    ? $"exceeds the limit of {HeaderBytesMax} bytes for all headers. Use the payload"
                : value is null || Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(value)) != value
                    ? "is null or has half of a surrogate pair; expected text"
                : null;
            if (error is not null)
            {
                return $"The header '{name}' {error}.";
            }
        }

        return null;
    }

    /// <summary>Replaces a value. Null removes the value.</summary>
    public Baggage With(BaggageTag tag, string? text) =>
        tag == BaggageTag.Tenant ? this with { Tenant = text }
        : this[tag] == text ? this
        : Replace(tag, text is null ? [] : [text]);

    /// <summary>Replaces all headers.</summary>
    /// <exception cref="ArgumentException">A header is invalid, or the headers exceed a limit.</exception>
    public Baggage WithHeaders(IEnumerable<KeyValuePair<string, string>>? headers) =>
        FindError(headers ??= []) is { } error
            ? throw new ArgumentException(error)
            : Replace(BaggageTag.Header, headers.Select(one => $"{one.Key} {one.Value}"));

    public Dictionary<string, string> CopyHeaders()
    {
        var headers = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (var (tag, text) in Values)
        {
            if (tag == BaggageTag.Header && text.Split(' ', 2) is [var name, var value])
            {
                headers[name] = value;
            }
        }

        return headers;
    }

    /// <summary>Adds the inherited values and headers that this baggage does not name.</summary>
    public Baggage Over(Baggage inherited) =>
        IsEmpty ? inherited
        : inherited.IsEmpty ? this
        : new(
            Values.UnionBy(
                inherited.Values,
                one =>
                    (
                        one.Tag,
                        one.Tag == BaggageTag.Header ? one.Text.Split(' ', 2)[0].ToUpperInvariant()
                        : one.Tag == BaggageTag.Received ? one.Text
                        : ""
                    )
            )
        );

    public Baggage Intersect(Baggage other) =>
        this == other
            ? this
            : new Baggage(Values.Intersect(other.Values)).With(
                BaggageTag.Owner,
                Owner == other.Owner ? Owner : UnknownOwner
            );

    private Baggage Replace(BaggageTag tag, IEnumerable<string> texts) =>
        new(Values.Where(one => one.Tag != tag).Concat(texts.Select(text => (tag, text))));
}
