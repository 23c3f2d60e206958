/**
 * Manifests: what kustomize makes of `deploy/kubernetes`.
 * @module
 */
import { parseAllDocuments } from "yaml";
import { run } from "./shipped.ts";

/** The parts of Kubernetes's objects that tests read. */
export interface Manifest {
  readonly apiVersion: string;
  readonly kind: string;
  readonly spec?: { readonly template?: { readonly spec: { containers: { env: Variable[] }[] } } };
}

interface Variable {
  readonly name: string;
  readonly value?: string;
  readonly valueFrom?: {
    fieldRef?: { fieldPath: string };
    secretKeyRef?: { key: string };
    configMapKeyRef?: { key: string };
  };
}

/** The objects of one variant. */
export async function manifestsOf(variant: string): Promise<Manifest[]> {
  const text = await run(["kubectl", "kustomize", `deploy/kubernetes/${variant}`]);
  return parseAllDocuments(text).map((document) => document.toJS());
}

/** The pod's variables as a kubelet sets them. `sources`: the pod's fields and the keys of secrets and maps. */
export function podEnvironment(
  manifests: readonly Manifest[],
  sources: Readonly<Record<string, string>>,
): Record<string, string> {
  const env: Record<string, string> = {};
  const variables = manifests.flatMap(({ spec }) => spec?.template?.spec.containers[0]?.env ?? []);
  for (const { name, value = "", valueFrom: from } of variables) {
    env[name] = sources[
      from?.fieldRef?.fieldPath ?? (from?.secretKeyRef ?? from?.configMapKeyRef)?.key ?? ""
    ] ??
      value.replace(/\$\((\w+)\)/g, (whole, earlier) => env[earlier] ?? whole);
  }
  return env;
}
