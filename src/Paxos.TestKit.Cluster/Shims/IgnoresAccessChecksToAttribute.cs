namespace System.Runtime.CompilerServices;

/// <summary>.NET knows this attribute by its name. It lets a rewritten assembly call the shims, so that they need not be public.</summary>
[AttributeUsage(AttributeTargets.Assembly, AllowMultiple = true)]
internal sealed class IgnoresAccessChecksToAttribute(string assemblyName) : Attribute
{
    public string AssemblyName => assemblyName;
}
