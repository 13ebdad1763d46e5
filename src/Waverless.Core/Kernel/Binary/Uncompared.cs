namespace Waverless.Binary;

/// <summary>Holds a member of a released record, so that the member takes no part in equality.</summary>
internal readonly record struct Uncompared<T>(T? Value)
    where T : class
{
    public bool Equals(Uncompared<T> other) => true;

    public override int GetHashCode() => 0;
}
