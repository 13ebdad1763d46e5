using Waverless.Apps;

namespace Waverless.Runtime.Managed;

/// <summary>Adds the trigger for a set of keys to a .NET function.</summary>
internal static class KeySetDeclaration
{
    /// <exception cref="ArgumentException">The set is not valid.</exception>
    public static FunctionDeclaration WaitFor(
        this FunctionDeclaration declared,
        string[] patterns,
        int? count = null,
        string? countKey = null
    )
    {
        ArgumentNullException.ThrowIfNull(patterns);
        var editor = new ManifestEditor(declared.Address, declared.Manifest);
        var listed = Array.ConvertAll(patterns, editor.Parse);
        var counter = countKey is null ? null : editor.Parse(countKey);
        var set = new KeySet([.. listed.Select(one => one.Pattern)], count, counter?.Pattern);
        if (declared.Manifest.AllKeys is not null)
        {
            throw editor.Invalid("It waits for two sets of keys; expected one.");
        }

        if (KeySetRules.FindError(set) is { } reason)
        {
            throw editor.Invalid($"Its set of keys {reason}.");
        }

        var names = listed[0].Names.Take(set.SharedCount).ToList();
        foreach (var template in counter is null ? listed : [counter, .. listed])
        {
            if (!template.Names.Take(names.Count).SequenceEqual(names))
            {
                throw editor.Invalid(
                    $"The placeholders of '{template.Pattern}' and '{listed[0].Pattern}' have different "
                        + "names; expected the same names in the same order, and the name of a part last."
                );
            }

            var shared = template.WithFirstNames(names.Count);
            declared = declared.Grant(template, KeyOperations.Get) with
            {
                Placeholders = declared.Placeholders.Add(KeyTriggerKind.Set, shared),
            };
        }

        return declared with
        {
            Manifest = declared.Manifest.WithAllKeys(set),
        };
    }

    /// <exception cref="ArgumentException">The function has no set.</exception>
    public static FunctionDeclaration AcrossPartitions(this FunctionDeclaration declared) =>
        declared.Manifest.AllKeys is null
            ? throw new ManifestEditor(declared.Address, declared.Manifest).Invalid(
                "It waits for no set of keys; expected OnAllKeys or OnAllParts before KeysAcrossPartitions."
            )
            : declared with
            {
                Manifest = declared.Manifest.WithKeysAcross(),
            };
}
