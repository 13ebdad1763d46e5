using Waverless.Runtime.Managed;

namespace Waverless.Functions;

/// <summary>
/// Starts the function once each time a set of keys becomes complete. Keys belong to the same set if their
/// placeholders have the same values. These values are passed to the parameters with the same names. The
/// function may read all keys of the patterns.
/// </summary>
/// <param name="patterns">
/// Up to 16 patterns with the same placeholders, such as <c>paid_{id}</c> and <c>packed_{id}</c>. With
/// <see cref="Count"/> or <see cref="CountKey"/>, one pattern whose last placeholder names the part.
/// </param>
[AttributeUsage(AttributeTargets.Method, Inherited = false)]
public sealed class AllKeysTriggerAttribute(params string[] patterns) : Attribute, IFunctionMark
{
    /// <summary>Patterns of the keys.</summary>
    public IReadOnlyList<string> Patterns { get; } = patterns;

    /// <summary>Number of parts that complete a set, at least 1.</summary>
    public int Count
    {
        get => NamedCount ?? 0;
        set => NamedCount = value;
    }

    /// <summary>Pattern of the key that contains the number of parts as decimal text.</summary>
    public string? CountKey { get; set; }

    /// <summary>
    /// Lets the keys of a set be in different partitions. The function runs in the partition of the count
    /// key, or else of the first key, and reads the other partitions outside its transaction.
    /// </summary>
    public bool AcrossPartitions { get; set; }

    /// <summary>Null if <see cref="Count"/> is not set.</summary>
    internal int? NamedCount { get; private set; }

    void IFunctionSetting.ApplyTo(SettingTarget target)
    {
        if (target.Nearer.Manifest.AllKeys is not null)
        {
            return;
        }

        target.Function.Change(declared => declared.WaitFor([.. Patterns], NamedCount, CountKey));
        if (AcrossPartitions)
        {
            target.Function.KeysAcrossPartitions();
        }
    }
}
