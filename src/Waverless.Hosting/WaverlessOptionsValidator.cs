using System.Globalization;
using Microsoft.Extensions.Options;
using Waverless.Apps;
using Waverless.Cluster;
using Waverless.Flow;

namespace Waverless.Hosting;

/// <summary>
/// Validates all options when the host starts. Each message contains the configuration key, the
/// value and the expected values.
/// </summary>
/// <remarks>
/// Written by hand, because the messages of the generated validator name the property instead of
/// the configuration key and ignore the messages of attributes.
/// </remarks>
internal sealed class WaverlessOptionsValidator : IValidateOptions<WaverlessOptions>
{
    private const long HistoryBytesMin = 1L << 20;
    private const long HistoryBytesMax = 1L << 36;
    private const long DeadLetterBytesMin = 1L << 20;
    private const long DeadLetterBytesMax = 1L << 40;
    private const long DeferredMax = 1_000_000_000;
    private static readonly TimeSpan DrainTimeoutMax = TimeSpan.FromHours(1);
    private static readonly TimeSpan RetentionMin = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan RetentionMax = TimeSpan.FromDays(3_650);

    private static readonly TimeSpan KeyRetentionMin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan KeyRetentionMax = TimeSpan.FromDays(366);

    public ValidateOptionsResult Validate(string? name, WaverlessOptions options)
    {
        var defects = new List<string>();
        Check(defects, nameof(options.AttemptsMax), options.AttemptsMax, 100);
        Check(defects, nameof(options.GuestThreadsMax), options.GuestThreadsMax, 4_096);
        Check(
            defects,
            nameof(options.SpareGuestThreadsMax),
            options.SpareGuestThreadsMax,
            4_096,
            min: 0
        );
        Check(defects, nameof(options.EventThreadsMax), options.EventThreadsMax, 8_192);
        Check(defects, nameof(options.WasmInstancesMax), options.WasmInstancesMax, 10_000);
        Check(defects, nameof(options.FairKeysMax), options.FairKeysMax, 1_000_000);
        if (options.JoinPort is { } port)
        {
            Check(defects, nameof(options.JoinPort), port, 65_535);
        }

        CheckPackages(defects, options.Packages);
        options.Limits?.Resolve(defects);
        if (options.BacklogPerKeyMax is < 1 and var perKey)
        {
            Add(defects, nameof(options.BacklogPerKeyMax), perKey, "1 or more");
        }

        if (options.BacklogMax < 1)
        {
            Add(defects, nameof(options.BacklogMax), options.BacklogMax, "1 or more");
        }

        CheckDeferred(defects, nameof(options.TimersMax), options.TimersMax);
        CheckDeferred(defects, nameof(options.DelayedMessagesMax), options.DelayedMessagesMax);
        CheckQuota(defects, nameof(options.AppBytesMax), options.AppBytesMax);
        CheckQuota(defects, nameof(options.AppKeysMax), options.AppKeysMax);
        CheckQuota(defects, nameof(options.BufferedBytesMax), options.BufferedBytesMax);
        CheckQuota(defects, nameof(options.WarmBytesMax), options.WarmBytesMax);
        CheckQuota(defects, nameof(options.WasmTempBytesMax), options.WasmTempBytesMax);
        if (options.DrainTimeout < TimeSpan.Zero || options.DrainTimeout > DrainTimeoutMax)
        {
            const string Range = "00:00:00 to 01:00:00";
            Add(defects, nameof(options.DrainTimeout), options.DrainTimeout, Range);
        }

        if (
            options.DeadLetterRetention is { } letterAge
            && (letterAge < RetentionMin || letterAge > RetentionMax)
        )
        {
            const string Range = "00:01:00 to 3650.00:00:00";
            Add(defects, nameof(options.DeadLetterRetention), letterAge, Range);
        }

        if (options.DeadLetterBytesMax is < DeadLetterBytesMin or > DeadLetterBytesMax)
        {
            const string Range = "1048576 to 1099511627776";
            Add(defects, nameof(options.DeadLetterBytesMax), options.DeadLetterBytesMax, Range);
        }

        if (options.DeadlineScale is < 1 or > ClusterDeadlines.ScaleMax)
        {
            Add(defects, nameof(options.DeadlineScale), options.DeadlineScale, "1 to 30");
        }

        if (options.ConfiguredPeerTimeout?.TotalSeconds is < 1 or > 60)
        {
            Add(defects, nameof(options.PeerTimeout), options.PeerTimeout, "00:00:01 to 00:01:00");
        }

        foreach (var (key, weight) in options.FairnessWeights)
        {
            if (weight is not (>= FlowRules.WeightMin and <= FlowRules.WeightMax))
            {
                Add(defects, $"{nameof(options.FairnessWeights)}:{key}", weight, "0.001 to 1000");
            }
        }

        CheckHistory(defects, options);
        var retention = options.IdempotencyRetention;
        if (retention < KeyRetentionMin || retention > KeyRetentionMax)
        {
            const string Range = "00:00:01 to 366.00:00:00";
            Add(defects, nameof(options.IdempotencyRetention), retention, Range);
        }

        if (options.JobRetention < RetentionMin || options.JobRetention > KeyRetentionMax)
        {
            const string Range = "00:01:00 to 366.00:00:00";
            Add(defects, nameof(options.JobRetention), options.JobRetention, Range);
        }

        var missing = options.MissingFunctionTimeout;
        if (missing < TimeSpan.Zero || missing > KeyRetentionMax)
        {
            const string Range = "00:00:00 to 366.00:00:00";
            Add(defects, nameof(options.MissingFunctionTimeout), missing, Range);
        }

        if (!Enum.IsDefined(options.Durability))
        {
            Add(defects, nameof(options.Durability), options.Durability, "Process or Disk");
        }

        const string Path = "a path. To keep everything in memory, call UseMemory()";
        if (options.DataFolder is { } folder && !IsPath(folder))
        {
            Add(defects, nameof(options.DataFolder), $"'{folder.Replace('\0', '?')}'", Path);
        }

        if (options is { DataFolder: null, IsFolderOptional: false })
        {
            Add(defects, nameof(options.DataFolder), "null", Path);
        }

        foreach (var (key, value, expected) in options.Processes.FindDefects())
        {
            Add(defects, $"{nameof(options.Processes)}:{key}", value, expected);
        }

        // An ambiguous duration is a common cause of a value that is out of range.
        var ambiguous = options
            .ListSections()
            .SelectMany(section => SettingsCheck.FindAmbiguous(section, SettingsCheck.Shape));
        return defects.Count > 0
            ? ValidateOptionsResult.Fail(defects.Concat(ambiguous.Distinct()))
            : ValidateOptionsResult.Success;
    }

    private static void CheckPackages(List<string> defects, PackageLimits limits)
    {
        const string Name = nameof(WaverlessOptions.Packages) + ":";
        Check(defects, Name + nameof(limits.EntriesMax), limits.EntriesMax, ushort.MaxValue - 1);
        foreach (
            var (key, value) in new[]
            {
                (nameof(limits.ArchiveBytesMax), limits.ArchiveBytesMax),
                (nameof(limits.TotalBytesMax), limits.TotalBytesMax),
                (nameof(limits.FileBytesMax), limits.FileBytesMax),
            }
        )
        {
            if (value < 1 || value > Array.MaxLength)
            {
                Add(defects, Name + key, value, $"1 to {Array.MaxLength}");
            }
        }
    }

    private static void CheckHistory(List<string> defects, WaverlessOptions options)
    {
        if (options.HistoryBytesMax is not (0 or >= HistoryBytesMin and <= HistoryBytesMax))
        {
            const string Range = "0 for no history, or 1048576 to 68719476736";
            Add(defects, nameof(options.HistoryBytesMax), options.HistoryBytesMax, Range);
        }

        if (options.ChangeLogBytesMax is < HistoryBytesMin and { } bytes)
        {
            Add(defects, nameof(options.ChangeLogBytesMax), bytes, "at least 1048576");
        }

        if (options.DataFolderLockTimeout is { TotalHours: < 0 or > 1 } wait)
        {
            Add(defects, nameof(options.DataFolderLockTimeout), wait, "00:00:00 to 01:00:00");
        }

        if (options.ChangeLogRetention is { } age && (age.TotalSeconds < 1 || age > RetentionMax))
        {
            Add(defects, nameof(options.ChangeLogRetention), age, "00:00:01 to 3650.00:00:00");
        }

        if (options.ObjectRetention.TotalHours < 1 || options.ObjectRetention > RetentionMax)
        {
            const string Range = "01:00:00 to 3650.00:00:00";
            Add(defects, nameof(options.ObjectRetention), options.ObjectRetention, Range);
        }

        if (options.HistoryRetention < RetentionMin || options.HistoryRetention > RetentionMax)
        {
            const string Range = "00:01:00 to 3650.00:00:00";
            Add(defects, nameof(options.HistoryRetention), options.HistoryRetention, Range);
        }
    }

    private static bool IsPath(string folder) =>
        !string.IsNullOrWhiteSpace(folder) && !folder.Contains('\0', StringComparison.Ordinal);

    private static void CheckDeferred(List<string> defects, string key, long value)
    {
        if (value is < 1 or > DeferredMax)
        {
            Add(defects, key, value, "1 to 1000000000");
        }
    }

    private static void CheckQuota(List<string> defects, string key, long? value)
    {
        if (value < 0)
        {
            Add(defects, key, value.Value, "0 or more, or null for no limit");
        }
    }

    private static void Check(List<string> defects, string key, int value, int max, int min = 1)
    {
        if (value < min || value > max)
        {
            Add(
                defects,
                key,
                value,
                string.Create(CultureInfo.InvariantCulture, $"{min} to {max}")
            );
        }
    }

    private static void Add(List<string> defects, string key, object value, string expected) =>
        defects.Add(
            string.Create(
                CultureInfo.InvariantCulture,
                $"{WaverlessOptions.Section}:{key} is {value}; expected {expected}."
            )
        );
}
