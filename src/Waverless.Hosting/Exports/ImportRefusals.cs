using System.Text;
using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Hosting.Exports;

/// <summary>Describes why an import refuses a key. The texts quote no values, which can be secret.</summary>
internal static class ImportRefusals
{
    /// <summary>Describes two lines with the same key, or the same value in a unique index.</summary>
    public static string Duplicate(long earlierLine, ImportedKey earlier, ImportedKey later)
    {
        var (app, key) = (later.Partition.App, NameOf(later));
        if (earlier.Entry.Key == later.Entry.Key || later.Kind is not { } kind)
        {
            return $"Line {earlierLine} has the same key '{key}' in app '{app}'. Remove one of the lines.";
        }

        var indexes = kind.UniqueValuesIn(later.Indexes)
            .Intersect(kind.UniqueValuesIn(earlier.Indexes))
            .Select(values =>
                Encoding.UTF8.GetString(values.Span)[kind.Area.Length..].Split('/')[0]
            );
        return $"Line {earlierLine} has the same value in the unique index {string.Join(" and ", indexes)} "
            + $"of {kind.Name} in app '{app}'. Change the value of '{NameOf(earlier)}' or '{key}', "
            + "or remove one of the lines.";
    }

    /// <summary>Describes the first key that exceeds a quota. The tenant is empty if there is none.</summary>
    public static string Quota(
        ImportedKey key,
        string tenant,
        (long Keys, long Bytes) used,
        AppQuota quota
    )
    {
        var (amount, limit, attribute, setting) =
            used.Keys > quota.Keys
                ? ($"{used.Keys} keys", quota.Keys, "QuotaKeys", "AppKeysMax")
                : ($"{used.Bytes} bytes", quota.Bytes, "QuotaBytes", "AppBytesMax");
        var (owner, ofTenants) =
            tenant.Length == 0
                ? ($"partition {key.Partition.Number}", "")
                : (
                    $"tenant '{PartitionKeyText.Display(tenant)}'",
                    "Quota or QuotaWith in UseTenants, "
                );
        return $"With the key '{NameOf(key)}', {owner} would have {amount} in app '{key.Partition.App}', "
            + $"including index entries, but its quota is {limit}. Import less, or raise the quota where "
            + $"it is set: {ofTenants}{attribute}, 'quota' in the manifest, or Waverless:{setting}.";
    }

    private static string NameOf(ImportedKey key) =>
        Encoding.UTF8.GetString(key.Entry.Key.Span[key.Prefix.Span.Length..]);
}
