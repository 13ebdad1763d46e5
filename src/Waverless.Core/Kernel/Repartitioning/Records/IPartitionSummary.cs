using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Repartitioning;

/// <summary>Merges derived keys that describe their whole partition, and so cannot move.</summary>
internal interface IPartitionSummary : IPlugin
{
    /// <summary>Returns the plugin of a key that <see cref="DerivedKeys.IsPerPartition"/>, or null.</summary>
    static IPartitionSummary? Of(Plugins plugins, string key) =>
        Array.Find(plugins.Of<IPartitionSummary>(), summary => summary.Has(key));

    /// <summary>Returns whether a key is a summary of this plugin.</summary>
    bool Has(string key);

    /// <summary>Returns the keys that a summary describes. Null if they are unknown.</summary>
    KeyPattern? SourcesOf(string key);

    /// <summary>Returns a value that is true of any mix of the partitions' keys.</summary>
    /// <param name="values">The value in each partition. Null for one with sources but no summary.</param>
    string Combine(IEnumerable<string?> values);

    /// <summary>Replaces the summary in a partition of the next layout.</summary>
    void Write(Commit commit, string key, string value);
}
