// What every part of the page may need: the time, and ways to show something else.
import { createContext } from "preact";
import { useContext } from "preact/hooks";
import type { Identity } from "../identity.ts";
import type { Address } from "../model/address.ts";
import type { Change } from "../model/change.ts";
import type { Incident } from "../model/incidents.ts";
import type { Kind } from "../model/kinds.ts";
import type { Recording } from "../model/recording.ts";
import type { UndoRequest } from "../model/undo.ts";
import type { Mutes } from "../mutes.ts";

export interface Shared {
  now: number;
  address: Address;
  go: (to: Partial<Address>) => void;
  identity: Identity;
  recording: Recording | undefined; // It is undefined for an ordinary cluster.
  incidents: Incident[];
  mutes: Mutes;
  kinds: Kind[];
  undo: (request: UndoRequest) => void;
  restore: (c: Change) => void;
  mayAsk: (question: string) => boolean; // below /logship/past/
  mayTravel: boolean; // to earlier moments
}

export const SharedContext = createContext<Shared | undefined>(undefined);

export function useShared(): Shared {
  const shared = useContext(SharedContext);
  if (!shared) throw new Error("a component was rendered outside SharedContext");
  return shared;
}
