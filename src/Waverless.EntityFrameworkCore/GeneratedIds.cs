using Microsoft.EntityFrameworkCore.Metadata;

namespace Waverless.EntityFrameworkCore;

/// <summary>Exempts the tables of Waverless from <c>UseHiLo</c>.</summary>
/// <remarks>Their ids give the order of the rows, which the blocks of several hosts would not keep.</remarks>
internal static class GeneratedIds
{
    /// <summary>Gives the tables identity columns if the model's default is hi/lo.</summary>
    public static void LeaveToDatabase(IEnumerable<IMutableEntityType> tables)
    {
        var ids = tables
            .SelectMany(table => table.GetProperties())
            .Where(property => property.ValueGenerated == ValueGenerated.OnAdd);
        foreach (var id in ids)
        {
            // Each provider has its own public enum, whose members also appear in migrations.
            foreach (var setting in id.DeclaringType.Model.GetAnnotations())
            {
                if (
                    setting.Value is Enum strategy
                    && strategy.ToString() == "SequenceHiLo"
                    && (
                        Enum.TryParse(strategy.GetType(), "IdentityColumn", out var identity)
                        || Enum.TryParse(
                            strategy.GetType(),
                            "IdentityByDefaultColumn",
                            out identity
                        )
                    )
                )
                {
                    id.SetAnnotation(setting.Name, identity);
                }
            }
        }
    }
}
