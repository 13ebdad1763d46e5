using Waverless.Apps;
using Waverless.Compatibility;

namespace Waverless.Runtime.Managed;

// Keeps the form of a function without the attributes that earlier levels of defaults ignore.
internal sealed partial class FunctionRegistration
{
    // Null if ApplyAllAttributes makes no difference.
    private OptIn? _optIn;

    /// <summary>Returns the function with the attributes that apply in a host.</summary>
    /// <exception cref="ArgumentException">One of these attributes is not valid.</exception>
    public FunctionRegistration For(Behaviors behaviors)
    {
        if (_optIn is not var (attributes, all, without, refusal))
        {
            return this;
        }

        if (behaviors.ApplyAllAttributes)
        {
            return all ?? throw refusal!;
        }

        if (
            behaviors.Traps.IsWatched(nameof(Behaviors.ApplyAllAttributes))
            && all?.ManifestHash() != without?.ManifestHash()
        )
        {
            behaviors.Traps.Report(
                nameof(Behaviors.ApplyAllAttributes),
                $"The function '{Address}' ignores [{attributes}]."
            );
        }

        return without ?? throw refusal!;
    }

    /// <summary>Applies the attributes. The host's options are unknown yet, so both forms are kept.</summary>
    private static FunctionRegistration Create(
        FunctionBuilder builder,
        Func<FunctionDeclaration, FunctionRegistration> create
    )
    {
        var all = AttributeSource.OfOneFunction(
            builder.Declared.GeneratedSources ?? AttributeSource.Of(builder.Code)
        );
        var some = all.Select(
                (source, index) =>
                    source.WithoutOptIn(index == 0, builder.Declared.GeneratedSources is not null)
            )
            .ToList();
        var added = all.SelectMany(
                (source, index) =>
                    source.Settings.Except<object>(
                        some[index].Settings,
                        ReferenceEqualityComparer.Instance
                    )
            )
            .Select(one =>
                (one as InaccessibleSetting)?.Name ?? one.GetType().Name.Split("Attribute")[0]
            )
            .Distinct()
            .ToList();
        if (added is [])
        {
            return create(builder.Declare(all));
        }

        var complete = TryCreate(all, out var refusal);
        var without = TryCreate(some, out var shortage);
        var created = complete ?? without ?? throw refusal!;
        created._optIn = new(string.Join(", ", added), complete, without, refusal ?? shortage);
        return created;

        FunctionRegistration? TryCreate(
            List<AttributeSource> sources,
            out ArgumentException? failure
        )
        {
            try
            {
                failure = null;
                return create(builder.Declare(sources));
            }
            catch (ArgumentException invalid)
            {
                failure = invalid;
                return null;
            }
        }
    }

    private string ManifestHash() =>
        AppPackage
            .Create(
                new()
                {
                    Name = Address.App,
                    IsManaged = true,
                    Functions = [Manifest],
                }
            )
            .ContentHash;

    /// <summary>A function with and without some attributes. A refused form is null.</summary>
    private sealed record OptIn(
        string Attributes,
        FunctionRegistration? All,
        FunctionRegistration? Without,
        ArgumentException? Refusal
    );
}
