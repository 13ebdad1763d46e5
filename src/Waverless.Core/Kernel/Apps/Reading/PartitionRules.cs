namespace Waverless.Apps.Reading;

/// <summary>
/// Checks that the partition rules of an app do not overlap. A partition rule is a key pattern that
/// determines the partition of its keys. If a key matched two different rules, functions could
/// disagree about its partition.
/// </summary>
internal static class PartitionRules
{
    /// <summary>
    /// Maximum number of different rules per app. Limited because all pairs of rules are compared.
    /// </summary>
    public const int RulesMax = 64;

    public static void Check(AppManifest manifest, ErrorList errors)
    {
        var rules = KeyPartitioner.GrantsOf(manifest);
        if (rules.Length > RulesMax)
        {
            errors.Add(
                rules[RulesMax].Line,
                1,
                $"The app has {rules.Length} partition rules",
                $"at most {RulesMax}"
            );
            return;
        }

        for (var i = 0; i < rules.Length; i++)
        {
            for (var j = 0; j < i; j++)
            {
                if (rules[i].Pattern.Intersects(rules[j].Pattern))
                {
                    errors.Add(
                        rules[i].Line,
                        1,
                        $"Keys matching '{rules[i].Pattern}' can also match '{rules[j].Pattern}' on "
                            + $"line {rules[j].Line}, which assigns those keys to another partition",
                        "only one partition rule for each key"
                    );
                }
            }
        }
    }
}
