using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Waverless.Serialization;

namespace Waverless.Entities.Shapes;

/// <summary>The members and enum numbers that the versions of a program have used. Immutable.</summary>
/// <remarks>
/// Members and numbers are never removed, so that a version that was accepted once is accepted after a
/// rollback. The text has one fact per line and a tab between the fields. Readers keep unknown kinds.
/// </remarks>
internal sealed class ShapeFacts(ImmutableHashSet<ShapeFact> all)
{
    /// <summary>Types that refer to each other can be reached by very many paths.</summary>
    private const int PathsPerTypeMax = 16;

    public static ShapeFacts Empty { get; } = new([]);

    /// <summary>Whether the entities from before the record have been searched for unknown members.</summary>
    public bool IsSurveyed => all.Contains(ShapeFact.Surveyed);

    private ILookup<(string Kind, string Path), ShapeFact> ByPlace =>
        field ??= all.ToLookup(fact => (fact.Kind, fact.Path));

    private HashSet<string> MemberPaths =>
        field ??= [
            .. all.Where(one => one.Kind == ShapeFact.Member).Select(one => one.PathWithoutRoot),
        ];

    public static ShapeFacts Decode(ReadOnlySpan<byte> text) =>
        new([
            .. from line in Encoding.UTF8.GetString(text).Split('\n')
            let fields = line.Split('\t', 4)
            where fields.Length == 4
            select new ShapeFact(fields[0], fields[1], fields[2], fields[3]),
        ]);

    public byte[] Encode() =>
        Encoding.UTF8.GetBytes(
            string.Join(
                '\n',
                all.Select(one => $"{one.Kind}\t{one.Path}\t{one.Name}\t{one.Value}")
                    .Order(StringComparer.Ordinal)
            )
        );

    /// <summary>Returns this instance if it contains all the facts.</summary>
    public ShapeFacts With(IEnumerable<ShapeFact> facts) =>
        all.Union(facts) is var more && more.Count > all.Count ? new(more) : this;

    /// <summary>Returns whether an unknown member is a leftover from before the record.</summary>
    /// <param name="path">Path of the member, such as <c>lines[].note</c>.</param>
    public bool IsLeftover(string path) =>
        ShapeFact.Normalize(path) is var own
        && !MemberPaths.Contains(own)
        && (!IsSurveyed || all.Contains(ShapeFact.OfLeftover(own)));

    /// <summary>Returns the facts with those of a type.</summary>
    /// <param name="root">Names the use of the type, and contains no dot or bracket.</param>
    /// <param name="shape">Shape of the type.</param>
    /// <param name="hasMembers">Whether to record the members besides the enums.</param>
    /// <exception cref="MisfitException">The type has an undeclared change.</exception>
    public ShapeFacts Accept(string root, ValueShape? shape, bool hasMembers)
    {
        var facts = all.ToBuilder();
        var visits = new Dictionary<ValueShape, int>();
        var open = new Queue<(string[] Paths, ValueShape? Shape, ValueShape[] Owners)>();
        open.Enqueue(([root], shape, []));
        while (open.TryDequeue(out var next))
        {
            // The first path is the current one. The others have former names.
            var (paths, part, above) = next;
            if (part is null || Array.IndexOf(above, part) >= 0)
            {
                continue;
            }

            ValueShape[] owners = [.. above, part];
            if (part.Contract.Type.IsEnum)
            {
                facts.UnionWith(AcceptEnum(paths, part));
            }
            else if (!part.IsObject)
            {
                open.Enqueue((Append(paths, ["[]"]), part.Item, owners));
            }
            else if (visits.GetValueOrDefault(part) is < PathsPerTypeMax and var count)
            {
                visits[part] = count + 1;
                if (hasMembers)
                {
                    AcceptMembers(facts, paths, part, shape!.Contract.Type.Name);
                }

                foreach (
                    var member in part.Members.Where(one =>
                        one.Value is not null && !HasConverter(one)
                    )
                )
                {
                    var steps = NamesOf(member, part).Select(name => $".{name}");
                    open.Enqueue((Append(paths, steps), member.Value, owners));
                }

                foreach (var (text, subtype) in part.Subtypes)
                {
                    open.Enqueue((Append(paths, [$"<{text}>"]), subtype, owners));
                }
            }
        }

        return facts.SetEquals(all) ? this : new(facts.ToImmutable());
    }

    /// <summary>Returns whether a member of an enum only combines other flags, like <c>All</c>.</summary>
    private static bool IsCombination(ShapeFact member, List<ShapeFact> members)
    {
        var bits = BitsOf(member);
        var parts = members.Select(BitsOf).Where(one => one != bits && (one & bits) == one);
        return bits != 0 && parts.Aggregate(Int128.Zero, (sum, one) => sum | one) == bits;

        static Int128 BitsOf(ShapeFact fact) =>
            Int128.Parse(fact.Value, CultureInfo.InvariantCulture);
    }

    private static bool HasConverter(ShapeMember member) =>
        member.Property?.CustomConverter is not null;

    private static bool IsWrittenAsNumber(ValueShape shape, string name) =>
        JsonSerializer.SerializeToUtf8Bytes(Enum.Parse(shape.Contract.Type, name), shape.Contract)
            is [(>= (byte)'0' and <= (byte)'9') or (byte)'-', ..];

    private static string[] Append(string[] paths, IEnumerable<string> steps) =>
        [.. from path in paths from step in steps select path + ShapeFact.Normalize(step)];

    private static IEnumerable<string> NamesOf(ShapeMember member, ValueShape owner) =>
        owner
            .Former.Select(one => one.Name)
            .Where(name => owner.FindSuccessor(name) == member)
            .Prepend(member.Name);

    private List<ShapeFact> At(string kind, string[] paths) =>
        [
            .. paths
                .SelectMany(path => ByPlace[(kind, path)])
                .OrderBy(fact => fact.Name, StringComparer.Ordinal),
        ];

    /// <summary>Refuses a version that adds a member and removes another, which can be a rename.</summary>
    /// <remarks>Skips types with other names, because they can read a part of the entity.</remarks>
    private void AcceptMembers(
        ImmutableHashSet<ShapeFact>.Builder facts,
        string[] paths,
        ValueShape shape,
        string entity
    )
    {
        var recorded = At(ShapeFact.Member, paths).FindAll(fact => fact.Value == entity);
        var own = Array.FindAll(shape.Members, one => one.IsStored);
        var added = Array.Find(
            own,
            one =>
                !NamesOf(one, shape)
                    .Any(name => recorded.Exists(fact => FormerMember.AreAlike(fact.Name, name)))
        );
        var lacking = recorded.FindAll(fact =>
            shape.IsUnknown(fact.Name)
            && !Array.Exists(shape.Members, one => FormerMember.AreAlike(one.Name, fact.Name))
        );
        var removed = lacking.Find(fact => !all.Contains(fact.AsRemoved()));
        if (added is not null && removed is not null)
        {
            throw new MisfitException(
                $"{shape.Contract.Type.Name} has the new member {added.DeclaredName}, and lacks the "
                    + $"stored member '{removed.Name}'. If the member was renamed, add "
                    + $"{new FormerMember(removed.Name, added.DeclaredName)} to the type. To discard the "
                    + $"stored values, add {new FormerMember(removed.Name, null)}."
            );
        }

        facts.UnionWith(
            own.Select(one => new ShapeFact(ShapeFact.Member, paths[0], one.Name, entity))
        );
        facts.ExceptWith(recorded.Select(fact => fact.AsRemoved()));
        facts.UnionWith(lacking.Select(fact => fact.AsRemoved()));
    }

    /// <summary>Refuses a name with another number, and a number with another name.</summary>
    private List<ShapeFact> AcceptEnum(string[] paths, ValueShape shape)
    {
        var type = shape.Contract.Type;
        var own = Enum.GetNames(type)
            .Select(name => new ShapeFact(
                ShapeFact.Number,
                paths[0],
                name,
                Enum.Format(type, Enum.Parse(type, name), "d")
            ))
            .ToList();
        own = own is [var sample, ..] && IsWrittenAsNumber(shape, sample.Name) ? own : [];
        if (type.IsDefined(typeof(FlagsAttribute), inherit: false))
        {
            var members = own;
            own = members.FindAll(one => !IsCombination(one, members));
        }

        var recorded = At(ShapeFact.Number, paths);
        foreach (var fact in own.Where(one => !recorded.Exists(known => IsSame(known, one))))
        {
            if (
                recorded.Find(known =>
                    CurrentName(known) == fact.Name && known.Value != fact.Value
                ) is
                { } moved
            )
            {
                throw new MisfitException(
                    $"{type.Name}.{fact.Name} has the number {fact.Value}, but is stored as "
                        + $"{moved.Value}. Write '{fact.Name} = {moved.Value}', and give new members unused "
                        + $"numbers. If no stored value means {fact.Name}, add "
                        + $"{new FormerMember(fact.Name, null)} to the enum."
                );
            }
        }

        foreach (var fact in own.Where(one => !recorded.Exists(known => IsSame(known, one))))
        {
            var holders = recorded.FindAll(known => known.Value == fact.Value);
            if (holders is [var first, ..] && !holders.Exists(IsDeclared))
            {
                throw new MisfitException(
                    $"{type.Name}.{fact.Name} has the number {fact.Value}, which is stored for "
                        + $"{first.Name}. Give {fact.Name} an unused number. If the member was renamed, add "
                        + $"{new FormerMember(first.Name, fact.Name)} to the enum."
                );
            }
        }

        return own;

        // Null for a retired member.
        string? CurrentName(ShapeFact known) =>
            FormerMember.Find(shape.Former, known.Name) is { } former ? former.Current : known.Name;

        bool IsDeclared(ShapeFact known) =>
            FormerMember.Find(shape.Former, known.Name) is not null
            || own.Exists(one => IsSame(one, known));

        static bool IsSame(ShapeFact left, ShapeFact right) =>
            left.Name == right.Name && left.Value == right.Value;
    }
}

/// <summary>A line of <see cref="ShapeFacts"/>.</summary>
/// <param name="Kind">One of the constants of this type. The values are part of the disk format.</param>
/// <param name="Path">Place of the object or enum, such as <c>1.LINES[].STATE</c>.</param>
/// <param name="Name">Name of the member.</param>
/// <param name="Value">The number of an enum's member, or the name of the entity type.</param>
internal sealed record ShapeFact(string Kind, string Path, string Name, string Value)
{
    public const string Member = "member";
    public const string Number = "enum";

    public static ShapeFact Surveyed { get; } = new("surveyed", "", "", "");

    /// <summary>Path of a member as a reader reports it: without the root and the subtypes.</summary>
    public string PathWithoutRoot
    {
        get
        {
            var steps = Path.Split('<', '>').Where((_, index) => index % 2 == 0);
            var path = $"{string.Concat(steps)}.{Normalize(Name)}";
            return path[path.IndexOfAny(['.', '['])..].TrimStart('.');
        }
    }

    /// <summary>Returns the fact that the version that was accepted last lacks this member.</summary>
    public ShapeFact AsRemoved() => this with { Kind = "removed" };

    public static ShapeFact OfLeftover(string path) => new("leftover", Normalize(path), "", "");

    /// <summary>Returns a path that is the same for all built-in naming policies.</summary>
    public static string Normalize(string path) =>
        string.Concat(path.Where(one => one is not ('_' or '-' or '\t' or '\n')))
            .ToUpperInvariant();
}
