using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Waverless.Serialization;

/// <summary>Decides whether reads restore the members that have no public setter.</summary>
internal static class ReadOnlyMembers
{
    public static string NameOfOption(Type type) => $"Waverless.SkipReadOnlyMembers.{type}";

    /// <summary>Returns the runtime option that declares the members of a type, or null.</summary>
    public static bool? OptionFor(Type type) =>
        AppContext.TryGetSwitch(NameOfOption(type), out var skips) ? skips : null;

    /// <summary>Returns whether the members of a type keep the values of the constructor.</summary>
    public static bool AreSkipped(Type type) => OptionFor(type) == true;

    /// <summary>
    /// Returns whether a public constructor takes a member that callers can change later, but not the
    /// given member. Parameters belong to members as in System.Text.Json.
    /// </summary>
    [UnconditionalSuppressMessage(
        "Trimming",
        "IL2070",
        Justification = "Trimmed members are not checked."
    )]
    public static bool CanBeComputed(Type type, string member)
    {
        var parameters = type.GetConstructors()
            .SelectMany(one => one.GetParameters(), (_, one) => one.Name)
            .ToHashSet(StringComparer.OrdinalIgnoreCase);
        return !parameters.Contains(member)
            && type.GetProperties(BindingFlags.Instance | BindingFlags.Public)
                .Any(one => one.SetMethod is { IsPublic: true } && parameters.Contains(one.Name));
    }
}

/// <summary>
/// Finds a get-only member whose value one synchronous read replaces. Such a member is either state or an
/// outdated result of the constructor, and only a declaration can distinguish the two.
/// </summary>
internal sealed class StaleMemberScope : IDisposable
{
    /// <summary>A member of such a type is state if the constructor leaves the member empty.</summary>
    private static readonly Type[] Fillable =
    [
        typeof(List<>),
        typeof(IList<>),
        typeof(ICollection<>),
        typeof(HashSet<>),
        typeof(ISet<>),
        typeof(Dictionary<,>),
        typeof(IDictionary<,>),
    ];

    private readonly StaleMemberScope? _outer = Current;

    public StaleMemberScope() => Current = this;

    /// <summary>Describes the first such member. Null if there is none.</summary>
    public Loss? Found { get; private set; }

    /// <summary>Whether each object that is written is also read.</summary>
    public bool ChecksWrites { get; init; }

    public static bool NeedsCopies => Current is { ChecksWrites: true, Found: null };

    [field: ThreadStatic]
    private static StaleMemberScope? Current { get; set; }

    /// <summary>Returns a setter that reports to the current scope if the member's value changes.</summary>
    public static Action<object, object?> Watch(
        Type type,
        string name,
        JsonPropertyInfo member,
        Action<object, object?> set
    )
    {
        // The option for one type declares the members of a type that the user cannot change.
        if (ReadOnlyMembers.OptionFor(type) is not null)
        {
            return set;
        }

        var isFillable =
            member.PropertyType.IsGenericType
            && Fillable.Contains(member.PropertyType.GetGenericTypeDefinition());
        var options = new Lazy<JsonSerializerOptions>(() => OptionsOf(member));
        var loss = new Loss(
            $"'{type.Name}.{name}' is get-only and differs from the value that the constructor gives "
                + "it in a read, so it can be outdated. To compute the member, declare it with '=>'. "
                + "To store it, declare it with '{ get; private init; }'."
        )
        {
            IsStale = true,
        };
        return (owner, value) =>
        {
            if (Current is not { Found: null } scope)
            {
                set(owner, value);
                return;
            }

            var built = member.Get!(owner);
            var isState = isFillable && built is IEnumerable items && !items.Cast<object>().Any();
            set(owner, value);
            var stored = member.Get(owner);
            if (!isState && !Equals(built, stored) && !HaveSameJson(built, stored))
            {
                scope.Found = loss;
            }
        };

        bool HaveSameJson(object? built, object? stored)
        {
            try
            {
                var contract = options.Value.GetTypeInfo(member.PropertyType);
                return JsonSerializer
                    .SerializeToUtf8Bytes(built, contract)
                    .AsSpan()
                    .SequenceEqual(JsonSerializer.SerializeToUtf8Bytes(stored, contract));
            }
            catch (Exception failure) when (failure is not OutOfMemoryException)
            {
                // An initial value such as a default ImmutableArray has no JSON.
                return false;
            }
        }
    }

    /// <summary>Reports the outdated members of an object to the current scope.</summary>
    public static void CheckCopy(object value, JsonTypeInfo info)
    {
        using var inner = new StaleMemberScope();
        try
        {
            JsonSerializer.Deserialize(JsonSerializer.SerializeToUtf8Bytes(value, info), info);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // A type that cannot be read has no constructor's result to compare with.
        }

        inner._outer!.Found = inner.Found;
    }

    public void Dispose() => Current = _outer;

    private static JsonSerializerOptions OptionsOf(JsonPropertyInfo member)
    {
        if (member.CustomConverter is not { } converter)
        {
            return member.Options;
        }

        var options = new JsonSerializerOptions(member.Options);
        options.Converters.Insert(0, converter);
        options.MakeReadOnly();
        return options;
    }
}
