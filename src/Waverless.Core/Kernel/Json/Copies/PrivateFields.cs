using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Reflection.Metadata;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Waverless.Serialization;

/// <summary>
/// The fields of a type that no public member shows. JSON lacks them, so their values are lost unless a
/// read rebuilds them. A native program has no such fields. Thread-safe.
/// </summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Reason)]
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Reason)]
internal sealed class PrivateFields
{
    private const string Reason = "Fields are inspected only where dynamic code is supported.";

    private const BindingFlags Own =
        BindingFlags.Instance
        | BindingFlags.Public
        | BindingFlags.NonPublic
        | BindingFlags.DeclaredOnly;

    private static readonly ConditionalWeakTable<Type, PrivateFields> Known = [];

    private readonly List<(FieldInfo Field, Loss Loss)> _unshown = [];

    private PrivateFields(Type type)
    {
        if (!RuntimeFeature.IsDynamicCodeSupported || ReadOnlyMembers.AreSkipped(type))
        {
            return;
        }

        foreach (var field in HiddenState.FieldsOf(type))
        {
            if (
                IsOwnedByUser(field)
                && !field.IsPublic
                && !IsShown(field)
                && !ReadOnlyMembers.AreSkipped(field.DeclaringType!)
                && IsState(field)
            )
            {
                _unshown.Add((field, LossOf(type, field)));
            }
        }
    }

    public bool IsEmpty => _unshown.Count == 0;

    public static PrivateFields Of(Type type) => Known.GetValue(type, static one => new(one));

    /// <summary>Makes an object record its private fields, to be compared with those of its copy.</summary>
    public static ContractTraits Check(JsonTypeInfo info)
    {
        if (HiddenState.IsOpaque(info) || Of(info.Type) is not { IsEmpty: false } fields)
        {
            return ContractTraits.None;
        }

        // The getters have then filled their caches, in the value and in its copy.
        info.OnSerialized += fields.Record;
        return ContractTraits.IsChanged;
    }

    /// <summary>Returns whether the program or one of its libraries declares a field.</summary>
    public static bool IsOwnedByUser(FieldInfo field) =>
        field.DeclaringType is { Assembly.IsDynamic: false } owner
        && owner.Assembly != typeof(PrivateFields).Assembly
        && !HiddenState.IsOfFramework(owner);

    /// <summary>Returns false for a lock, a service, a cache, and an omitted field.</summary>
    public static bool IsState(FieldInfo field) =>
        !HiddenState.IsInfrastructure(field.FieldType)
        && !IsLock(field)
        && !IsService(field.FieldType)
        && !(IsOwnedByUser(field) && (IsOmitted(field) || IsCache(field)));

    /// <summary>Returns whether <c>[JsonIgnore]</c> or <c>[NonSerialized]</c> applies to a field.</summary>
    public static bool IsOmitted(FieldInfo field) =>
        IsIgnored(field)
        || field.IsDefined(typeof(NonSerializedAttribute))
        || PropertiesOf(field)
            .Any(property =>
                IsIgnored(property) && CodeOf(property.GetMethod).Exists(one => Names(one, field))
            );

    /// <summary>Returns the name of a field, or of the property or parameter that it belongs to.</summary>
    public static string NameOf(FieldInfo field) =>
        field.Name.StartsWith('<') ? field.Name[1..field.Name.LastIndexOf('>')] : field.Name;

    /// <summary>Returns the first field that differs in a copy. Null if there is none.</summary>
    public Loss? FindLoss(object value, object copy)
    {
        var comparer = new StateComparer();
        foreach (var (field, loss) in _unshown)
        {
            if (!comparer.AreEqual(field.GetValue(value), field.GetValue(copy)))
            {
                return loss;
            }
        }

        return null;
    }

    private static Loss LossOf(Type type, FieldInfo field) =>
        new(
            $"This {type.Name} loses '{NameOf(field)}' in JSON, because no public property shows this "
                + "member. To keep the value, use a property with a public getter. To omit a member "
                + "such as a cache, add [JsonIgnore]."
                + (field.DeclaringType == type ? "" : FixForBase(field.DeclaringType!))
        )
        {
            IsPrivate = true,
        };

    private static string FixForBase(Type owner) =>
        $" If you cannot change {owner.Name}, omit its private fields with the runtime option "
        + $"'{ReadOnlyMembers.NameOfOption(owner)}'.";

    private static bool IsIgnored(MemberInfo member) =>
        member.GetCustomAttribute<JsonIgnoreAttribute>(inherit: false)?.Condition
            is JsonIgnoreCondition.Always
                or JsonIgnoreCondition.WhenWriting
                or JsonIgnoreCondition.WhenReading;

    // For example, EF Core gives an entity its ILazyLoader.
    private static bool IsService(Type type) =>
        type.IsInterface && type.Namespace?.Split('.')[0] == "Microsoft";

    private static bool IsLock(FieldInfo field) =>
        field is { IsInitOnly: true }
        && field.FieldType == typeof(object)
        && ConstantFields.IsAlwaysCreated(field);

    /// <summary>Returns whether the JSON has the value of a field, so that the other checks apply.</summary>
    private static bool IsShown(FieldInfo field) =>
        field.IsDefined(typeof(JsonIncludeAttribute))
        || PropertiesOf(field)
            .Any(property =>
                (
                    property.GetMethod is { IsPublic: true }
                    || property.IsDefined(typeof(JsonIncludeAttribute))
                ) && Shows(property, field)
            );

    private static bool Shows(PropertyInfo property, FieldInfo field) =>
        HiddenState.BackingFieldOf(property) == field
        || HiddenState.FieldOf(property) == field
        || (
            ReadLogic.OnlyLoads(property)
            && CodeOf(property.GetMethod).Exists(one => Names(one, field))
        );

    /// <summary>Returns the properties that can use a field. A backing field has only one.</summary>
    private static IEnumerable<PropertyInfo> PropertiesOf(FieldInfo field)
    {
        var name = field.Name.EndsWith(">k__BackingField", StringComparison.Ordinal)
            ? NameOf(field)
            : null;
        return field
            .DeclaringType!.GetProperties(Own)
            .Where(one => name is null || one.Name == name);
    }

    /// <summary>Returns whether a field has an immutable value that only reads assign.</summary>
    /// <remarks>A list that a getter creates is no cache, because other code can fill it.</remarks>
    private static bool IsCache(FieldInfo field)
    {
        var (owner, type) = (field.DeclaringType!, field.FieldType);
        var isRegex = type is { Namespace: "System.Text.RegularExpressions", Name: "Regex" };
        if (!field.IsPrivate || !(type.IsValueType || isRegex || ConstantFields.IsImmutable(type)))
        {
            return false;
        }

        var writers = owner
            .GetMethods(Own | BindingFlags.Static)
            .Concat<MethodBase>(owner.GetConstructors(Own))
            .Concat(
                owner
                    .GetNestedTypes(Own)
                    .SelectMany(nested => nested.GetMethods(Own | BindingFlags.Static))
            )
            .Where(method => Fills(method, field) && !IsCopyConstructor(method))
            .ToList();
        return writers.Count > 0
            && writers.TrueForAll(method =>
                IsRead(method) || (isRegex && LoadsFirst(method, field))
            );
    }

    /// <summary>Returns whether a method assigns another value than null to a field.</summary>
    private static bool Fills(MethodBase method, FieldInfo field)
    {
        var code = CodeOf(method);
        var offset = 0;
        for (var at = 0; at < code.Count; offset += code[at++].Size)
        {
            // A branch to the store brings another value than that of the previous instruction.
            if (
                code[at].Code == ILOpCode.Stfld
                && Names(code[at], field)
                && (
                    code[at - 1].Code != ILOpCode.Ldnull || code.Exists(one => one.Target == offset)
                )
            )
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns whether a method reads a field before it assigns it, as <c>??=</c> does.</summary>
    private static bool LoadsFirst(MethodBase method, FieldInfo field) =>
        CodeOf(method).Find(one => Names(one, field))?.Code == ILOpCode.Ldfld;

    private static bool IsCopyConstructor(MethodBase method) =>
        method.IsConstructor && method.IsDefined(typeof(CompilerGeneratedAttribute));

    private static bool IsRead(MethodBase method) =>
        method.Name is nameof(GetHashCode) or nameof(ToString)
        || (method.IsSpecialName && method.Name.StartsWith("get_", StringComparison.Ordinal));

    private static bool Names(Instruction instruction, FieldInfo field) =>
        instruction.Member is FieldInfo named
        && named.Name == field.Name
        && named.DeclaringType == field.DeclaringType;

    private static List<Instruction> CodeOf(MethodBase? method)
    {
        try
        {
            return method is null ? [] : Instruction.Decode(method);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            // A method that is never called can refer to a missing assembly.
            return [];
        }
    }

    private void Record(object value)
    {
        foreach (var (field, loss) in _unshown)
        {
            WriteScope.Current?.Hide(loss, field.GetValue(value));
        }
    }
}
