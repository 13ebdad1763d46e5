using Waverless.Entities.Storing;

namespace Waverless.Compatibility;

/// <summary>The rules for entities without <see cref="Behaviors.StrictEntities"/>.</summary>
internal sealed class LenientEntities(TrapWarnings traps) : IEntityRules
{
    private const string Behavior = nameof(Behaviors.StrictEntities);

    public static IEntityRules Select(Behaviors behaviors) =>
        behaviors.StrictEntities ? EntityRules.Instance : new LenientEntities(behaviors.Traps);

    public TQuery ThenBy<TQuery>(string type, bool isDescending, Func<bool, TQuery> sort)
    {
        var sorted = sort(isDescending);
        if (isDescending && traps.IsWatched(Behavior))
        {
            traps.Report(
                Behavior,
                $"A query of {type} calls ThenBy after OrderByDescending, which sorts descending.",
                "Call ThenByDescending instead"
            );
        }

        return sorted;
    }

    public void RefuseKeyKind(string message) => traps.Report(Behavior, message);

    public IEnumerable<int> PartitionsToCheck(IEnumerable<int> built) => [];

    public object? WrapId(Type type, string part) => null;
}
