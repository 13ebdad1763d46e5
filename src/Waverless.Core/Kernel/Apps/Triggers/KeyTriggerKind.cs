namespace Waverless.Apps;

/// <summary>Kinds of key changes that can start a function.</summary>
public enum KeyTriggerKind
{
    /// <summary>Any write to a key (<c>kv_set</c>, <c>trigger_by_write</c>).</summary>
    Set,

    /// <summary>
    /// A write to a key that did not exist (<c>kv_new</c>, <c>trigger_by_new</c>).
    /// </summary>
    New,

    /// <summary>The deletion of an existing key (<c>kv_delete</c>).</summary>
    Delete,
}
